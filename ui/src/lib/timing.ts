// The job fields `on_no_node` and `on_closed`: their defaults, and when the server refuses them.
import { parseDuration } from './cron';
import { type Draft, hasCalendars } from './draft';
import { hasOwnTimes } from './must-succeed';
import { parentsOf } from './words';

/** A job that never runs late has no window in which to wait for a node. */
export function mayRunLate({ missed_runs }: Draft): boolean {
  const window = String(missed_runs?.window);
  return missed_runs?.policy !== 'skip' && window !== '0' && parseDuration(window) !== 0;
}

export const waitsByDefault = (job: Draft) => hasOwnTimes(job) && mayRunLate(job);

/** Drops the values that other changes have made invalid. A job that the server has stored is not changed. */
export function withoutRefused(job: Draft): Draft {
  const kept = { ...job };
  if (parentsOf(job).length > 0 || (job.on_no_node === 'wait' && !mayRunLate(job))) delete kept.on_no_node;
  if (job.on_closed !== 'skip' && !hasCalendars(job)) delete kept.on_closed;
  return kept;
}
