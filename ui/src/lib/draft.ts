// The part of a job that people write, kept while it is being written.
import type { Job } from '../api/types';
import { forget, recall, remember } from './storage';

export type Draft = Omit<Partial<Job>, 'processors'> & {
  name: string;
  processors?: Job['processors'] | null;
};

export type Put = (change: Partial<Draft>) => void;

const COMPUTED = [
  'id',
  'success_count',
  'error_count',
  'last_success',
  'last_error',
  'last_missed',
  'dependent_jobs',
  'status',
  'next',
  'consecutive_failures',
  'disabled_reason',
  'success_overdue',
  'deadline_status',
  'blocked_by',
  'failed_pipeline_run',
  'failed_pipeline_step',
  'held_by',
  'held_reason',
  'held_since',
  'held_until',
  'needed_by',
  'waiting_times',
  'cluster_timezone',
  'dropped_setting',
  'troubles',
  'etag',
];

export const EMPTY_JOB: Draft = {
  name: '',
  schedule: '',
  timezone: '',
  executor: 'shell',
  executor_config: { command: '' },
  concurrency: 'allow',
  retries: 0,
  disabled: false,
};

export const EXAMPLE_JOB: Draft = {
  ...EMPTY_JOB,
  name: 'hello',
  schedule: '@every 1m',
  executor_config: { command: 'echo "Hello from $(uname -n)"', shell: 'true' },
};

/** What becomes of a run that is due while another one goes on. */
export const CONCURRENCY: [Job['concurrency'], string][] = [
  ['allow', 'Allow: both run'],
  ['forbid', 'Forbid: skip the new run'],
  ['queue', 'Queue: the new run waits'],
  ['replace', 'Replace: cancel the earlier run'],
];

/** Only these look at other runs before one begins; the server takes no scope and no key without them. */
export const countsOthers = (concurrency = '') => ['forbid', 'queue'].includes(concurrency);

export const withConcurrency = (concurrency: Job['concurrency']): Partial<Draft> =>
  countsOthers(concurrency)
    ? { concurrency }
    : { concurrency, concurrency_scope: undefined, concurrency_key: undefined };

/** A list as the form needs it, whatever was written as JSON. */
export const listOf = (value: unknown): string[] => (Array.isArray(value) ? value.map(String) : []);

export function schedulesOf(job: Pick<Draft, 'schedule' | 'schedules'>): string[] {
  return [...(job.schedule ? [String(job.schedule)] : []), ...listOf(job.schedules)];
}

export const withSchedules = (all: string[]): Partial<Draft> =>
  all.length > 1 ? { schedule: '', schedules: all } : { schedule: all[0] ?? '', schedules: undefined };

export const PLACEMENTS: [NonNullable<Job['placement']>, string][] = [
  ['random', 'Random'],
  ['least_busy', 'Least busy node'],
  ['sticky', 'Same node as the last run'],
];

export const ON_CLOSED: [NonNullable<Job['on_closed']>, string][] = [
  ['skip', 'Skip the time'],
  ['next', 'Run on the next open day'],
  ['previous', 'Run on the previous open day'],
];

export const hasCalendars = (job: Pick<Draft, 'only_on' | 'not_on'>) =>
  listOf(job.only_on).length + listOf(job.not_on).length > 0;

/** Of what people can be told. */
export const NEWS: [string, string][] = [
  ['success', 'Success'],
  ['failure', 'Failure'],
  ['recovery', 'Success after a failure'],
  ['missed', 'Missed run'],
  ['late', 'Late start'],
  ['too_long', 'Long run'],
  ['too_short', 'Short run'],
  ['pipeline_failed', 'Failed pipeline'],
  ['pipeline_recovered', 'Pipeline success after a failure'],
];

/** Without `notify_on` it is each end and each missed run, or what the metadata say. */
export function newsOf({ notify_on, metadata }: Pick<Draft, 'notify_on' | 'metadata'>): string[] {
  const words = listOf(notify_on);
  if (words.length > 0) return words.filter((word) => word !== 'none');
  if (metadata?.notify === 'none') return [];
  return metadata?.notify === 'failure' ? ['failure', 'missed'] : ['success', 'failure', 'missed'];
}

/** The server wants a limit for the words that need one, and none without them. */
export function withNews(draft: Draft, words: string[]): Partial<Draft> {
  const usual = newsOf({ metadata: draft.metadata });
  const isUsual = words.length === usual.length && usual.every((word) => words.includes(word));
  return {
    notify_on: isUsual ? undefined : words.length > 0 ? (words as Job['notify_on']) : ['none'],
    late_after: words.includes('late') ? draft.late_after || '5m' : undefined,
    too_long_after: words.includes('too_long') ? draft.too_long_after || '1h' : undefined,
    too_short_under: words.includes('too_short') ? draft.too_short_under || '1s' : undefined,
    notify_after_failures: words.includes('failure') ? draft.notify_after_failures : undefined,
  };
}

/** One parent stands where the original has it. */
export const withParents = (names: string[]): Partial<Draft> => ({
  ...(names.length > 1
    ? { parent_job: '', parents: names }
    : { parent_job: names[0] ?? '', parents: undefined }),
  ...(names.length > 0 && { must_succeed: undefined }), // Only the root of a pipeline can have it.
});

/** Members that this page does not know stay as they are. */
export function writtenPart(job: Job): Draft {
  return Object.fromEntries(
    Object.entries(job).filter(([name]) => !COMPUTED.includes(name)),
  ) as unknown as Draft;
}

/** The same text for the same job: names in order, what is empty left out. */
export function toText(draft: Draft): string {
  const isEmpty = (value: unknown) =>
    value === null ||
    value === undefined ||
    value === '' ||
    (typeof value === 'object' && Object.keys(value).length === 0);
  const sorted = (value: unknown): unknown =>
    value !== null && typeof value === 'object' && !Array.isArray(value)
      ? Object.fromEntries(
          Object.entries(value)
            .sort(([a], [b]) => a.localeCompare(b))
            .map(([name, entry]) => [name, sorted(entry)]),
        )
      : value;
  const entries = Object.entries(draft).filter(([, value]) => !isEmpty(value));
  return JSON.stringify(Object.fromEntries(entries.map(([name, value]) => [name, sorted(value)])), null, 2);
}

export function parseDraft(text: string): { draft: Draft } | { error: string } {
  try {
    const value = JSON.parse(text);
    if (value === null || typeof value !== 'object' || Array.isArray(value))
      return { error: 'A job must be a JSON object: { … }' };
    return { draft: { name: '', ...value } };
  } catch (error) {
    return { error: `Invalid JSON: ${(error as Error).message}` };
  }
}

type Members = Record<string, unknown>;
const isObject = (value: unknown): value is Members =>
  value !== null && typeof value === 'object' && !Array.isArray(value);

/** What was changed from `base` to `draft`, on top of what others made of it meanwhile. */
export function rebase(base: Members, draft: Members, current: Members): Members {
  const names = new Set([...Object.keys(draft), ...Object.keys(current)]);
  const entries = [...names].map((name): [string, unknown] => {
    const [before, mine, theirs] = [base[name], draft[name], current[name]];
    if (JSON.stringify(before) === JSON.stringify(mine)) return [name, theirs];
    return [
      name,
      isObject(before) && isObject(mine) && isObject(theirs) ? rebase(before, mine, theirs) : mine,
    ];
  });
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}

const key = (slot: string) => `dkron.draft.${slot}`;

/** Drafts outlive a reload, a crash of the tab and a lost connection, not the tab itself. */
export const keepDraft = (slot: string, text: string, baseText: string) =>
  remember(key(slot), JSON.stringify({ text, baseText }));
export const dropDraft = (slot: string) => forget(key(slot));
export const hasDraft = (slot: string) => recall(key(slot)) !== null;

/** The text that was kept, on top of the job as it is now; null when there is none. */
export function findDraft(slot: string, currentText: string): string | null {
  const kept = recall(key(slot));
  if (kept === null) return null;
  const { text, baseText } = JSON.parse(kept) as { text: string; baseText: string };
  const mine = parseDraft(text);
  if (baseText === currentText || 'error' in mine) return text;
  return toText(rebase(JSON.parse(baseText), JSON.parse(text), JSON.parse(currentText)) as unknown as Draft);
}
