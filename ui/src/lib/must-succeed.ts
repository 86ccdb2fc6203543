// The job field `must_succeed`: its default, and what the form chooses for a new job.
import { type Draft, schedulesOf } from './draft';
import { parentsOf } from './words';

export const mustSucceed = (job: Pick<Draft, 'must_succeed' | 'missed_runs'>) =>
  job.must_succeed || (job.missed_runs?.policy === 'all' ? 'each' : 'latest');

/** The times of a step belong to the root of its pipeline. */
export const hasOwnTimes = (job: Draft) =>
  parentsOf(job).length === 0 && schedulesOf(job).some((schedule) => schedule.trim() !== '@manually');

/** The environment variables, however they are expanded, and the HTTP headers. */
const SCHEDULED_TIME = /DKRON[_-](PIPELINE[_-])?SCHEDULED[_-]AT/i;

export const suggestsEach = (job: Draft) =>
  hasOwnTimes(job) && Object.values(job.executor_config ?? {}).some((value) => SCHEDULED_TIME.test(value));
