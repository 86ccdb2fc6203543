import { expect, test } from 'vitest';
import type { LedgerRow } from '../api/types';
import { explainRow, isMissed } from './reasons';

test.each([
  ['waiting', 'overload', /^Waiting for its turn/],
  ['pending', 'paused', /^Waiting for the paused scheduler/],
  ['missed', 'paused', /^The scheduler was paused/],
  ['late', 'paused', /^Launched late.*when the scheduler was resumed/],
  ['skipped', 'drained', /^Every matching node was drained/],
])('the outcome %s with the reason %s is explained', (outcome, reason, expected) => {
  const { title, text } = explainRow({ outcome, reason } as LedgerRow);
  expect(`${title} ${text}`).toMatch(expected);
});

test.each([
  ['waiting', { since: '2030-01-01T00:00:00Z' }, 'Waiting for a slot in pool db'],
  ['late', { seconds: 120 }, 'Waited 2 min for a slot in pool db'],
  ['skipped', { seconds: 120 }, 'The pool was full'],
])('a wait with the outcome %s is explained', (outcome, times, expected) => {
  const reason = 'pool full';
  expect(explainRow({ outcome, reason, wait: { pool: 'db', reason, ...times } } as LedgerRow).title).toBe(
    expected,
  );
});

test('a drain counts as a missed run, and a pause does not', () =>
  expect(['drained', 'paused'].map(isMissed)).toEqual([true, false]));
