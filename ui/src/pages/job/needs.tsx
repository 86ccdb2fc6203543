// What a job needs, which jobs need it, and why one of its times is waiting.
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { get, jobPath } from '../../api/client';
import { useLedger } from '../../api/queries';
import type { Job } from '../../api/types';
import { countOf } from '../../lib/count';
import { shortDuration } from '../../lib/time';
import { Fact } from '../../parts/fact';
import { JobLink } from './job-link';

export function NeedFacts({ job }: { job: Job }) {
  return (
    <>
      {job.needs && (
        <Fact name="Needs">
          {job.needs.map((need) => (
            <div key={need.job} className="soft">
              <JobLink name={need.job} /> within {shortDuration(need.within)}, waiting up to{' '}
              {shortDuration(need.max_wait ?? job.max_wait ?? '1h')}
            </div>
          ))}
        </Fact>
      )}
      {job.needed_by && (
        <Fact name="Needed by">
          {job.needed_by.map((name, i) => (
            <div key={i}>
              <JobLink name={name} />
            </div>
          ))}
        </Fact>
      )}
    </>
  );
}

/** It explains the newest waiting time. */
export function WaitingTimes({ job }: { job: Job }) {
  const rows = useLedger(job.name, 100).data?.rows ?? [];
  const at = rows.find((row) => row.need && row.outcome === 'waiting')?.scheduled_at ?? '';
  const explained = useQuery({
    queryKey: ['ledger', job.name, 'explain', at],
    queryFn: ({ signal }) =>
      get<{ text: string }>(jobPath(job.name, `/explain?at=${encodeURIComponent(at)}`), signal),
    enabled: !!at,
    placeholderData: keepPreviousData,
  }).data;
  return (
    <p className="notice warning">
      <span>
        <strong>
          {countOf(job.waiting_times ?? 0, 'scheduled time is', 'scheduled times are')} waiting.
        </strong>{' '}
        {explained?.text
          .replace(/^It/, job.waiting_times === 1 ? 'It' : 'The latest')
          .split('`')
          .map((part, i) => (i % 2 ? <code key={i}>{part}</code> : part))}
      </span>
    </p>
  );
}
