import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import type { DueJob, RecoveryPlan } from '../api/cluster';
import {
  describeDifference,
  describeFollower,
  describeRetryRisk,
  describeRuns,
  interruptedJobs,
  sortDueJobs,
  TRANSITION_TIMEOUT_MS,
  uncertainChanges,
  undoesRecovery,
  waitForLeader,
} from './recovery';

const plan: RecoveryPlan = {
  id: 'abc',
  recovery_epoch: '0',
  overruled_epoch: '0',
  chosen: { node: 's1', news_at: '', mends: '' },
  others: [],
  lost: [{ id: 's2' }, { id: 's3' }],
  forced: [],
  outlook: null,
};

test('warns that a pending retry may have run, and says nothing about other pending runs', () => {
  expect(describeRetryRisk([{ kind: 'queued run' }, { kind: 'retry' }])).toMatch(/may already have run/);
  expect(describeRetryRisk([{ kind: 'queued run' }])).toBe('');
});

test('a plan that overrules an epoch undoes a recovery', () => {
  expect(undoesRecovery(plan)).toBe(false);
  expect(undoesRecovery({ ...plan, overruled_epoch: '18446744073709551615' })).toBe(true);
});

test.each([
  [{}, 's4 is up to date'],
  [{ lacks: 1 }, 's4 lacks 1 log entry'],
  [{ lacks: 1200, alone: 2 }, 's4 lacks 1,200 log entries, and loses 2 log entries that only it has'],
  [{ recovery_epoch: '7', lacks: 3 }, 's4 is from a different recovery epoch'],
  [{ damage: 'bad checksum' }, 's4 is damaged (bad checksum)'],
])('a follower with %j is described', (fields, text) => {
  const other = { node: 's4', lacks: 0, alone: 0, damage: '', recovery_epoch: '0', ...fields };
  expect(describeFollower(plan, other)).toBe(text);
});

test('uncertain changes by users come before those of the scheduler', () => {
  const forced = [
    { commands: ['run launched'], by_people: false },
    { commands: [], by_people: false },
    { commands: ['job a created', 'job b deleted'], by_people: true },
  ];
  expect(uncertainChanges({ ...plan, forced })).toEqual(['job a created', 'job b deleted', 'run launched']);
});

test('only jobs on lost servers count as interrupted, and each once', () => {
  const running = [
    { job: 'kept', node: 's1' },
    { job: 'twice', node: 's2' },
    { job: 'twice', node: 's3' },
  ];
  expect(interruptedJobs({ ...plan, outlook: { due_jobs: [], due_total: 0, running } })).toEqual(['twice']);
  expect(interruptedJobs(plan)).toEqual([]);
});

test('one-off jobs come first, and then those that will run', () => {
  const job = (name: string, runs: number, one_off: boolean) => ({ name, runs, one_off }) as DueJob;
  const jobs = [job('d', 0, false), job('c', 2, false), job('b', 0, true), job('a', 1, true)];
  expect(sortDueJobs(jobs).map(({ name, runs }) => `${name}: ${describeRuns(runs)}`)).toEqual([
    'a: Will run once',
    'b: Will not run',
    'c: Will run 2 times',
    'd: Will not run',
  ]);
});

test.each([
  ['changed', 'Differs in retries, schedule'],
  ['only_on_fenced', 'Only on s2'],
  ['only_on_cluster', 'Only in the recovered cluster'],
] as const)('the difference "%s" is described', (difference, text) =>
  expect(describeDifference({ name: 'a', difference, fields: ['retries', 'schedule'] }, 's2')).toBe(text),
);

describe('waiting for a leader', () => {
  beforeEach(() => void vi.useFakeTimers());
  afterEach(() => void vi.useRealTimers());

  /** Each step is a response, or null for a closed port. The last one repeats. */
  async function outcome(steps: ({ leader?: string; error?: string } | null)[], earlierError = '') {
    const probe = async () => {
      const step = steps.length > 1 ? steps.shift() : steps[0];
      if (!step) throw new Error('closed');
      return { leader: '', error: '', ...step };
    };
    const result = waitForLeader(probe, earlierError).catch((error: Error) => `failed: ${error.message}`);
    await vi.advanceTimersByTimeAsync(TRANSITION_TIMEOUT_MS + 1_000);
    return result;
  }

  test('continues while the port is closed', async () =>
    expect(await outcome([{}, null, null, {}, { leader: 's1' }])).toBe('s1'));

  test('ends with a new error', async () =>
    expect(await outcome([{ error: 'disk full' }, { leader: 's1' }])).toBe('failed: disk full'));

  test('ignores the error of an earlier attempt until the port was closed', async () => {
    const full = { error: 'disk full' };
    expect(await outcome([full, null, { leader: 's1' }], full.error)).toBe('s1');
    expect(await outcome([full, null, full, { leader: 's1' }], full.error)).toBe('failed: disk full');
  });

  test('times out', async () => expect(await outcome([null])).toMatch(/^failed: .* not ready after 60 s/));
});
