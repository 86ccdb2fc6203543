// Why a scheduled time had no run of its own, and what one can do.
import type { LedgerRow } from '../api/types';
import { REASON_TABLE } from './reason-table';
import { formatDuration } from './time';

interface Reason {
  title: string;
  text: string;
}

function explainReason(reason: string): Reason {
  // `GET /v1/missed` gives this instead of a reason for a run that was launched.
  if (reason === 'never started')
    return { title: 'The run never started', text: 'The output of the failed execution says why.' };
  const row = REASON_TABLE[reason];
  if (!row) return { title: reason, text: '' };
  const { title, sentence, advice } = row;
  return { title, text: advice || `${sentence.charAt(0).toUpperCase()}${sentence.slice(1)}.` };
}

/** Completes "Waiting for ...". */
export function awaited({ reason, pool }: { reason: string; pool: string }): string {
  const text = REASON_TABLE[reason]?.awaited;
  return !text || (text.includes('{pool}') && !pool) ? 'a slot' : text.replace('{pool}', () => pool);
}

export function explainRow(row: LedgerRow): Reason {
  const { wait } = row;
  if (wait?.since) return { title: `Waiting for ${awaited(wait)}`, text: '' };
  if (wait?.seconds && ['launched', 'late'].includes(row.outcome))
    return { title: `Waited ${formatDuration(wait.seconds * 1000)} for ${awaited(wait)}`, text: '' };
  if (row.need && row.outcome === 'late') return { title: `Waited for ${row.need.job}`, text: '' };
  if (row.need && row.outcome === 'waiting')
    return row.blocked_by_job
      ? { ...explainReason('needs'), title: `Waiting for ${row.need.job}` }
      : explainReason('queued');
  if (row.need?.state === 'no_time')
    return {
      title: `${row.need.job} had no scheduled time`,
      text: 'Check its schedule, or widen the period in which it counts.',
    };
  if (row.need)
    return { ...explainReason('needs not met'), title: `${row.need.job} did not succeed in time` };
  if (row.outcome === 'launched') return { title: 'Launched on time', text: '' };
  if (row.outcome === 'backfilled') return { title: 'Launched by a backfill', text: '' };
  if (row.outcome === 'waiting' && row.reason === 'overload')
    return { title: 'Waiting for its turn', text: 'More jobs are due than the cluster can launch at once.' };
  if (row.outcome === 'waiting' && row.reason === 'max active runs')
    return { title: 'Waiting for an earlier run', text: 'The job is at its limit of active runs.' };
  if (row.outcome === 'waiting')
    return {
      title: 'Waiting for a node',
      text: 'No matching node is available. The run starts if one appears before the job’s wait for a node ends.',
    };
  if (row.outcome === 'pending')
    return {
      title: 'Waiting for the paused scheduler',
      text: 'Resuming the scheduler decides whether it runs.',
    };
  if (row.outcome === 'late')
    return {
      title: row.late_seconds ? `Launched ${formatDuration(row.late_seconds * 1000)} late` : 'Launched late',
      text:
        row.reason === 'paused'
          ? 'The run was launched when the scheduler was resumed.'
          : 'The run was launched more than five seconds after its scheduled time.',
    };
  if (row.reason === 'blocked' && row.blocked_by_job)
    return { ...explainReason('blocked'), title: `Blocked by ${row.blocked_by_job}` };
  if (row.blocked_by_job)
    return {
      title: `A run of ${row.blocked_by_job} was in progress`,
      text: `Both jobs have the same concurrency key, so ${row.reason === 'queued' ? 'this run was queued' : 'this time was skipped'}.`,
    };
  return row.reason ? explainReason(row.reason) : { title: 'Did not run', text: '' };
}

/** Nobody wanted it: something was in the way. */
export const isMissed = (reason: string) => REASON_TABLE[reason]?.marksJob ?? false;

export const mayHaveRun = (reason: string) => REASON_TABLE[reason]?.mayHaveRun ?? false;

export const reasonTitle = (reason: string) => explainReason(reason).title;
