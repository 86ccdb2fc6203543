// The jobs that are due, and what happens to each when scheduling starts again.
import type { DueJob } from '../api/cluster';
import { formatCount } from '../lib/count';
import { describeOutlook, sortDueJobs } from '../lib/recovery';
import { ShortList } from './short-list';
import { Moment } from './time';

export function DueJobs({ jobs, total, skipsAll }: { jobs: DueJob[]; total?: number; skipsAll?: boolean }) {
  if (jobs.length === 0) return <p className="soft">No jobs are due.</p>;
  return (
    <ShortList className="entries" items={sortDueJobs(jobs)} total={total}>
      {(job) => (
        <>
          <div>
            <strong>{job.name}</strong> {job.one_off && <mark>One-off</mark>}
            <small>
              Due{' '}
              {job.due_count > 1 &&
                `${job.count_is_minimum ? 'at least ' : ''}${formatCount(job.due_count)} times since `}
              <Moment at={job.first_due} />
            </small>
          </div>
          <span>
            {describeOutlook(job, skipsAll)}
            {job.needs && job.runs > 0 && !skipsAll && ` if ${job.needs} succeeds`}
          </span>
        </>
      )}
    </ShortList>
  );
}
