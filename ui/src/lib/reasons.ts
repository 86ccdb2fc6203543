// Why an instant that was due had no run of its own, and what one can do. The names are those of
// state::reason_name (src/core/state).
import type { LedgerRow } from '../api/types';
import { formatDuration } from './time';

interface Reason {
  title: string;
  text: string;
}

const REASONS: Record<string, Reason> = {
  concurrency: {
    title: 'Another run was in progress',
    text: 'This time was skipped because the job does not allow overlapping runs.',
  },
  queued: {
    title: 'Queued after another run',
    text: 'The run starts when the earlier run or pipeline run has finished.',
  },
  'max active runs': {
    title: 'Too many runs were unfinished',
    text: 'The job was at its limit of active runs.',
  },
  needs: { title: 'Waiting for a needed job', text: 'The run starts when that job has succeeded.' },
  'needs not met': {
    title: 'A needed job did not succeed',
    text: 'This time was skipped after the maximum wait. Catch it up once that job has succeeded.',
  },
  'pipeline cancelled': { title: 'The pipeline run was canceled', text: 'This step had not started yet.' },
  deleted: { title: 'The job was deleted', text: 'This step had not started yet.' },
  disabled: { title: 'The job was disabled', text: 'Enable the job to resume scheduled runs.' },
  held: { title: 'The job was on hold', text: 'Scheduled times are skipped during a hold.' },
  blocked: { title: 'Blocked by an earlier step', text: 'A job above it in the pipeline did not succeed.' },
  'not started yet': {
    title: 'Before the start date',
    text: 'This time was before the job’s “Starts at” time.',
  },
  expired: { title: 'The job had expired', text: 'This time was after the job’s “Expires at” time.' },
  'no target': {
    title: 'No node matched',
    text: 'The output of the failed execution says what excluded each node.',
  },
  'pool full': {
    title: 'The pool was full',
    text: 'The run was dropped. Raise the pool’s limits or the job’s priority.',
  },
  'pool paused': {
    title: 'The pool was paused',
    text: 'No run starts in a paused pool. Resume it on the Pools page.',
  },
  'node full': {
    title: 'Every matching node was full',
    text: 'The run was dropped. Add nodes, or raise their max-running-jobs.',
  },
  drained: {
    title: 'Every matching node was drained',
    text: 'Drained nodes get no new runs. Undrain one on the Cluster page.',
  },
  'unknown time zone': {
    title: 'The leader lacks the time zone',
    text: 'Install a current tzdata package on every server.',
  },
  'parent lost': {
    title: 'The parent succeeded too late',
    text: 'Its run had already been recorded as lost. Run this job manually if it is still needed.',
  },
  paused: {
    title: 'The scheduler was paused',
    text: 'This time was skipped when the scheduler was resumed.',
  },
  'outside window': {
    title: 'Outside the missed-run window',
    text: 'The run could not start within the job’s missed-run window, for example during an outage or in a full pool.',
  },
  superseded: {
    title: 'Superseded by a later run',
    text: 'The run could not be launched before the next scheduled time, and the job’s missed-run policy is “latest”.',
  },
  'policy skip': {
    title: 'Missed, with no catch-up run',
    text: 'The run could not be launched on time, and the job’s missed-run policy is “skip”.',
  },
  overload: {
    title: 'Too many runs were due at once',
    text: 'More runs were due than the nodes could start. Spread the schedules with “~” or jitter.',
  },
  edited: {
    title: 'The schedule was changed',
    text: 'The job’s schedule was changed before this run was launched.',
  },
  lost: {
    title: 'The run was lost',
    text: 'Its node became unreachable. The job may have run.',
  },
  'never started': {
    title: 'The run never started',
    text: 'The output of the failed execution says why.',
  },
  failover: {
    title: 'Unknown after a takeover',
    text: 'The lost region may have run the job. Check that before you backfill it.',
  },
  restored: {
    title: 'Unknown after a restore',
    text: 'The cluster state was restored or recovered from before this time. The job may have run.',
  },
};

/** Completes "Waiting for ...". */
export function awaited({ reason, pool }: { reason: string; pool: string }): string {
  if (reason === 'paused') return 'the paused scheduler';
  if (reason === 'held') return 'the end of the job’s hold';
  if (reason === 'pool paused') return `the paused pool ${pool}`;
  if (reason === 'node full' || reason === 'no target') return 'a node with a free slot';
  return pool ? `a slot in pool ${pool}` : 'a slot';
}

export function explainRow(row: LedgerRow): Reason {
  const { wait } = row;
  if (wait?.since) return { title: `Waiting for ${awaited(wait)}`, text: '' };
  if (wait?.seconds && ['launched', 'late'].includes(row.outcome))
    return { title: `Waited ${formatDuration(wait.seconds * 1000)} for ${awaited(wait)}`, text: '' };
  if (row.need && row.outcome === 'late') return { title: `Waited for ${row.need.job}`, text: '' };
  if (row.need && row.outcome === 'waiting')
    return row.blocked_by_job ? { ...REASONS.needs!, title: `Waiting for ${row.need.job}` } : REASONS.queued!;
  if (row.need?.state === 'no_time')
    return {
      title: `${row.need.job} had no scheduled time`,
      text: 'Check its schedule, or widen the period in which it counts.',
    };
  if (row.need) return { ...REASONS['needs not met']!, title: `${row.need.job} did not succeed in time` };
  if (row.outcome === 'launched') return { title: 'Launched on time', text: '' };
  if (row.outcome === 'backfilled') return { title: 'Launched by a backfill', text: '' };
  if (row.outcome === 'waiting' && row.reason === 'overload')
    return { title: 'Waiting for its turn', text: 'More jobs are due than the cluster can launch at once.' };
  if (row.outcome === 'waiting' && row.reason === 'max active runs')
    return { title: 'Waiting for an earlier run', text: 'The job is at its limit of active runs.' };
  if (row.outcome === 'waiting')
    return {
      title: 'Waiting for a node',
      text: 'No matching node is available. The run starts if one appears within the job’s “Wait for a node” time.',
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
    return { ...REASONS.blocked!, title: `Blocked by ${row.blocked_by_job}` };
  if (row.blocked_by_job)
    return {
      title: `A run of ${row.blocked_by_job} was in progress`,
      text: `Both jobs have the same concurrency key, so ${row.reason === 'queued' ? 'this run was queued' : 'this time was skipped'}.`,
    };
  return REASONS[row.reason] ?? { title: row.reason || 'Did not run', text: '' };
}

/** Nobody wanted it: something was in the way. */
export const isMissed = (reason: string) =>
  [
    'outside window',
    'superseded',
    'policy skip',
    'overload',
    'no target',
    'drained',
    'pool full',
    'node full',
    'unknown time zone',
    'parent lost',
    'needs not met',
  ].includes(reason);

export const reasonTitle = (reason: string) => REASONS[reason]?.title ?? reason;
