// The rows of the jobs list. Only those in sight are read and drawn.
import { useEffect, useRef, useState } from 'react';
import { useQueries } from '@tanstack/react-query';
import { jobsPage, useBusy } from '../../api/queries';
import type { Job } from '../../api/types';
import { useIsPhone } from '../../lib/media';
import { usePreferences } from '../../lib/preferences';
import { useSight } from '../../lib/sight';
import { messageOf } from '../../parts/actions';
import { FirstJob } from '../../parts/first-job';
import { Icon } from '../../parts/icon';
import { useRecentRuns } from './recent';
import { JobRow } from './row';
import { Selection } from './selection';

export const PAGE = 100; // Rows of a request.

const COLUMNS: [string, string, string][] = [
  ['name', 'Job', 'ASC'],
  ['schedule', 'Schedule', 'ASC'],
  ['status', 'State', 'ASC'],
  ['due', 'Next run', 'ASC'],
  ['', 'Recent runs', ''],
  ['error_count', 'Failures', 'DESC'],
];

export function Head({
  sort,
  order,
  choose,
}: {
  sort: string;
  order: string;
  choose: (sort: string, order: string) => void;
}) {
  return (
    <div className="jobs-row jobs-head" role="row" aria-rowindex={1}>
      <div role="columnheader">
        <span className="hidden">Selected</span>
      </div>
      {COLUMNS.map(([field, text, first]) => {
        if (!field)
          return (
            <div key={text} role="columnheader" className="sorter">
              {text}
            </div>
          );
        const isSorted = sort === field;
        const other = order === 'ASC' ? 'DESC' : 'ASC';
        return (
          <div
            key={field}
            role="columnheader"
            aria-sort={!isSorted ? 'none' : order === 'ASC' ? 'ascending' : 'descending'}
          >
            <button type="button" className="sorter" onClick={() => choose(field, isSorted ? other : first)}>
              {text}
              {isSorted && <Icon name={order === 'ASC' ? 'up' : 'down'} size={14} />}
            </button>
          </div>
        );
      })}
      <div role="columnheader">
        <span className="hidden">Actions</span>
      </div>
    </div>
  );
}

export function Rows({
  search,
  isFiltered,
  selection,
  setSelection,
}: {
  search: string;
  isFiltered: boolean;
  selection: Selection;
  setSelection: (selection: Selection) => void;
}) {
  const { density } = usePreferences();
  const list = useRef<HTMLDivElement>(null);
  const [known, setKnown] = useState<number>();
  const isPhone = useIsPhone();
  const height = isPhone ? 76 : density === 'compact' ? 36 : 56;
  const { first, end, isMoving } = useSight(list, known ?? 0, height);
  const firstPage = Math.floor(first / PAGE);
  const lastPage = Math.floor(Math.max(first, end - 1) / PAGE);
  const pages = useQueries({
    queries: Array.from({ length: lastPage - firstPage + 1 }, (_, i) =>
      jobsPage(search, (firstPage + i) * PAGE, (firstPage + i + 1) * PAGE),
    ),
  });
  const total = pages.find((page) => page.data)?.data?.total;
  useEffect(() => {
    if (total !== undefined) setKnown(total);
  }, [total]);
  const running = new Set(useBusy().data?.rows.map((run) => run.job_name));
  const error = pages.find((page) => page.isError)?.error;
  const rowAt = (index: number): Job | undefined =>
    pages[Math.floor(index / PAGE) - firstPage]?.data?.rows[index % PAGE];
  const recentOf = useRecentRuns(rowAt, first, end, isMoving);

  const onKeyDown = (event: React.KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    const row = (event.target as HTMLElement).closest<HTMLElement>('[data-index]');
    if (!step || !row || (event.target as HTMLElement).closest('.drop')) return;
    event.preventDefault();
    const index = Number(row.dataset.index) + step;
    list.current?.querySelector<HTMLElement>(`[data-index="${index}"] a`)?.focus();
  };

  if (error && known === undefined)
    return (
      <div className="empty" role="row">
        <p role="cell">Could not load the jobs: {messageOf(error)}</p>
      </div>
    );
  if (known === 0) {
    return (
      <div className="empty" role="row">
        <div role="cell">
          {isFiltered ? (
            <>
              <strong>No jobs found.</strong>
              <span className="soft">Remove a filter, or create a job.</span>
            </>
          ) : (
            <FirstJob />
          )}
        </div>
      </div>
    );
  }
  return (
    <div
      ref={list}
      role="rowgroup"
      className="jobs-rows"
      style={{ height: (known ?? 0) * height }}
      onKeyDown={onKeyDown}
    >
      {Array.from({ length: end - first }, (_, i) => {
        const index = first + i;
        const job = rowAt(index);
        const top = index * height;
        return job ? (
          <JobRow
            key={index}
            job={job}
            recent={recentOf(job.name)}
            index={index}
            top={top}
            height={height}
            isRunning={running.has(job.name)}
            isMoving={isMoving}
            selection={selection}
            setSelection={setSelection}
          />
        ) : (
          <div
            key={index}
            role="row"
            aria-rowindex={index + 2}
            className="jobs-row waiting"
            style={{ top, height }}
          >
            <div role="cell" />
            <div role="cell">
              <i />
            </div>
          </div>
        );
      })}
    </div>
  );
}
