// Chooses the jobs that the overview lists under "Needs attention".
import type { Job } from '../api/types';

const LATE_LIMIT = 5;
const LIMIT = 9;

export const isFailing = (job: Job) => job.status === 'failed' || job.status === 'partially_failed';

/** Lists each job once. During an outage every failing job with a schedule is also late. */
export function listTroubles(late: Job[], failing: Job[]): Job[] {
  const onlyLate = late.filter((job) => !failing.some((other) => other.name === job.name));
  const byName = new Map([...onlyLate.slice(0, LATE_LIMIT), ...failing].map((job) => [job.name, job]));
  return [...byName.values()].slice(0, LIMIT);
}
