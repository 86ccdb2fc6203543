// The job field `must_succeed`, and its default.
import { type Draft, schedulesOf } from './draft';
import { parentsOf } from './words';

/** The times of a step belong to the root of its pipeline. */
export const hasOwnTimes = (job: Draft) =>
  parentsOf(job).length === 0 && schedulesOf(job).some((schedule) => schedule.trim() !== '@manually');

const SCHEDULED_TIME = /DKRON_(PIPELINE_)?SCHEDULED_AT/;

export const namesScheduledTime = (job: Draft) =>
  hasOwnTimes(job) &&
  !/^@(at|after) /.test(job.schedule ?? '') &&
  Object.values(job.executor_config ?? {}).some((value) => SCHEDULED_TIME.test(value));

export const mustSucceed = (job: Draft) =>
  job.must_succeed || (job.missed_runs?.policy === 'all' || namesScheduledTime(job) ? 'each' : 'latest');
