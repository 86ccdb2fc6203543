// Chooses the jobs that the overview lists under "Needs attention".
import type { Job } from '../api/types';
import type { State } from './status';

/** Values of the filter `attention`, and the state that stands for each. */
export const ATTENTION: [string, State][] = [
  ['auto_disabled', 'stopped'],
  ['failing', 'failed'],
  ['pipeline_failed', 'incomplete'],
  ['blocked', 'blocked'],
  ['overdue', 'overdue'],
  ['deadline_missed', 'breached'],
  ['deadline_at_risk', 'endangered'],
  ['missed', 'missed'],
  ['held', 'held'],
];

const LATE_LIMIT = 5;
const LIMIT = 9;

/** Lists each job once. During an outage every failing job with a schedule is also late. */
export function listTroubles(late: Job[], failing: Job[]): Job[] {
  const onlyLate = late.filter((job) => !failing.some((other) => other.name === job.name));
  const byName = new Map([...onlyLate.slice(0, LATE_LIMIT), ...failing].map((job) => [job.name, job]));
  return [...byName.values()].slice(0, LIMIT);
}
