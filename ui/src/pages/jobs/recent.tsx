// The strip of a job's last runs in the jobs list.
import { Link } from 'react-router';
import { useQueries } from '@tanstack/react-query';
import { useMayCall } from '../../api/permissions';
import { recentRuns } from '../../api/queries';
import type { Job, RecentRun } from '../../api/types';
import { useZone } from '../../lib/preferences';
import { resultState, STATE_NAMES } from '../../lib/status';
import { formatDuration, formatTime } from '../../lib/time';
import { jobAddress } from '../../parts/palette';

const BLOCK = 20; // Rows of a request. Keeps the URL short enough for proxies.

/** Reads the blocks that hold the rows from `first` to `end`. Nothing is requested while the list scrolls. */
export function useRecentRuns(
  rowAt: (index: number) => Job | undefined,
  first: number,
  end: number,
  isMoving: boolean,
) {
  const enabled = useMayCall()('GET /v1/recent-runs') && !isMoving;
  const blocks: string[][] = [];
  for (let start = first - (first % BLOCK); start < end; start += BLOCK) {
    const names = Array.from({ length: BLOCK }, (_, i) => rowAt(start + i)?.name ?? []).flat();
    if (names.length > 0) blocks.push(names);
  }
  const results = useQueries({ queries: blocks.map((names) => ({ ...recentRuns(names), enabled })) });
  return (name: string) => results.find(({ data }) => data?.has(name))?.data?.get(name);
}

export function RecentStrip({ job, runs }: { job: Job; runs: RecentRun[] }) {
  const zone = useZone(job.timezone);
  const names = runs.map((run) => STATE_NAMES[resultState(run.result, run.http_error)]);
  const counts = [...new Set(names)].map(
    (name) => `${name}: ${names.filter((other) => other === name).length}`,
  );
  const describe = ({ launched_at: start, finished_at: end }: RecentRun) =>
    `${formatTime(start, zone)}${end ? `, ${formatDuration(Date.parse(end) - Date.parse(start))}` : ''}`;
  return (
    <Link
      to={jobAddress(job.name, 'executions')}
      className="recent"
      aria-label={`Recent results. ${counts.join(', ')}`}
    >
      {runs.map((run, i) => (
        <i
          key={run.group}
          className={`fill-${resultState(run.result, run.http_error)}`}
          title={`${names[i]}, ${describe(run)}`}
        />
      ))}
    </Link>
  );
}
