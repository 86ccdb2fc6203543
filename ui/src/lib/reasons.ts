// Why an instant that was due had no run of its own, and what one can do. The names are those of
// state::reason_name (src/state).
import type { LedgerRow } from '../api/types';

interface Reason {
  title: string;
  text: string;
}

const REASONS: Record<string, Reason> = {
  concurrency: {
    title: 'The run before was still going',
    text: 'The job does not let runs overlap, so this instant was skipped.',
  },
  queued: {
    title: 'Waited for the run before',
    text: 'The job’s runs queue (concurrency: queue): it ran when that one had ended.',
  },
  disabled: { title: 'The job was disabled', text: 'Enable it to have it run again.' },
  'not started yet': { title: 'Before its start', text: 'The job’s “starts at” lay in the future.' },
  expired: { title: 'After its end', text: 'The job’s “expires at” had passed.' },
  'no target': {
    title: 'No node matched',
    text: 'No living node had the job’s tags. Compare them with the tags on the cluster page.',
  },
  'outside window': {
    title: 'Too old to catch up',
    text: 'Nothing could be launched at that time (no leader, say), and when it could again, the instant was older than the job’s missed-run window.',
  },
  superseded: {
    title: 'A later one ran instead',
    text: 'It could not be launched before the next instant was due (no server led, or none could write), and the job’s missed-run policy runs only the latest.',
  },
  'policy skip': {
    title: 'Missed, and not made up for',
    text: 'It could not be launched in time, and the job’s missed-run policy is “skip”.',
  },
  overload: {
    title: 'Too much was due at once',
    text: 'More runs were due than could be started. Spread schedules, for example with “~”.',
  },
  edited: {
    title: 'The schedule was changed',
    text: 'The job was saved with another schedule before this run could start.',
  },
  restored: {
    title: 'Older than the restored state',
    text: 'The state comes from a snapshot that is older; whether this instant ran is not known any more.',
  },
};

export function explainRow(row: LedgerRow): Reason {
  if (row.outcome === 'launched') return { title: 'Ran as planned', text: '' };
  if (row.outcome === 'late')
    return { title: 'Ran late', text: 'It could not be launched in time and was made up for afterwards.' };
  if (row.blocked_by_job)
    return {
      title: `A run of ${row.blocked_by_job} was still going`,
      text: `Both jobs have the same concurrency key, so ${row.reason === 'queued' ? 'this one waited for its end' : 'this instant was skipped'}.`,
    };
  return REASONS[row.reason] ?? { title: row.reason || 'Did not run', text: '' };
}

/** Nobody wanted it: something was in the way. */
export const isMissed = (reason: string) =>
  ['outside window', 'superseded', 'policy skip', 'overload', 'no target'].includes(reason);

export const reasonTitle = (reason: string) => REASONS[reason]?.title ?? reason;
