// The job fields `on_no_node`, `dst_policy` and `on_closed`: what the form chooses for a new job, as
// `dkron job create` does, and when the server refuses them.
import { hasFixedHours, parseDuration } from './cron';
import { type Draft, hasCalendars, schedulesOf } from './draft';
import { hasOwnTimes } from './must-succeed';
import { parentsOf } from './words';

/** A job that never runs late has no window in which to wait for a node. */
export function mayRunLate({ missed_runs }: Draft): boolean {
  const window = String(missed_runs?.window);
  return missed_runs?.policy !== 'skip' && window !== '0' && parseDuration(window) !== 0;
}

export const suggestsWait = (job: Draft) => hasOwnTimes(job) && mayRunLate(job);

export const suggestsRunOnce = (job: Draft) => hasOwnTimes(job) && schedulesOf(job).some(hasFixedHours);

export const withSuggestedDst = (job: Draft): Draft =>
  !job.dst_policy && suggestsRunOnce(job) ? { ...job, dst_policy: 'run_once_after_gap' } : job;

export const withSuggestedWait = (job: Draft): Draft =>
  !job.on_no_node && suggestsWait(job) ? { ...job, on_no_node: 'wait' } : job;

/** Drops the values that other changes have made invalid. A job that the server has stored is not changed. */
export function withoutRefused(job: Draft): Draft {
  const kept = { ...job };
  if (parentsOf(job).length > 0 || (job.on_no_node === 'wait' && !mayRunLate(job))) delete kept.on_no_node;
  if (job.on_closed !== 'skip' && !hasCalendars(job)) delete kept.on_closed;
  return kept;
}
