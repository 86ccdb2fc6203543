import { expect, test } from 'vitest';
import type { Execution, LedgerRow } from '../api/types';
import { describePlaces, hadNoRun, joinRuns } from './run-list';
import { groupRuns } from './status';

const at = (minute: number) => new Date(Date.UTC(2027, 0, 1, 0, minute)).toISOString();
const row = (minute: number, outcome: string, more: Partial<LedgerRow> = {}) =>
  ({
    scheduled_at: at(minute),
    until: at(minute),
    count: 1,
    outcome,
    reason: '',
    group: null,
    ...more,
  }) as LedgerRow;
const execution = (group: string, minute: number, more: Partial<Execution> = {}) =>
  ({
    id: group,
    group_id: group,
    started_at: at(minute),
    finished_at: at(minute + 1),
    success: false,
    attempt: 1,
    node_name: 'n1',
    ...more,
  }) as Execution;
const join = (rows: LedgerRow[], executions: Execution[] = []) => joinRuns(rows, groupRuns(executions));

test('a scheduled time shows the result of its run, and a launch alone is no success', () => {
  const rows = [
    row(30, 'launched', { group: 'c' }),
    row(20, 'launched', { group: 'b', result: 'partially_failed' }),
    row(10, 'launched', { group: 'a', result: null }),
  ];
  const entries = join(rows, [execution('c', 30), execution('manual', 25, { success: true })]);
  expect(entries.map(({ state }) => state)).toEqual(['failed', 'success', 'partial', 'unknown']);
  expect(entries.some(hadNoRun)).toBe(false);
});

test('a backfilled time stays at its place, and its timeline begins with its run', () => {
  const rows = [row(10, 'missed', { until: at(20), count: 3 }), row(20, 'backfilled', { group: 'a' })];
  const entries = join(rows, [execution('a', 50, { scheduled_at: at(20), success: true })]);
  expect(entries.map((entry) => [entry.state, hadNoRun(entry)])).toEqual([
    ['missed', true],
    ['success', false],
  ]);
  expect(entries[1]).toMatchObject({ at: Date.parse(at(20)), origin: Date.parse(at(50)) });
});

test('times without a node and the executions that record them are one entry', () => {
  const records = [10, 11].map((minute) =>
    execution(`g${minute}`, minute, { node_name: '', scheduled_at: at(minute) }),
  );
  const entries = join([row(10, 'missed', { until: at(11), count: 2, reason: 'no target' })], records);
  expect(entries).toMatchObject([{ state: 'failed', run: { group: 'g11' } }]);
});

test('a retry that succeeds on another node makes the run a success', () => {
  const [run] = groupRuns([
    execution('a', 1),
    execution('a', 2, { node_name: 'n2', attempt: 2, success: true }),
  ]);
  expect([run!.state, describePlaces(run!)]).toEqual(['success', '2 nodes']);
});
