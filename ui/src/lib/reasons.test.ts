import { expect, test } from 'vitest';
import type { LedgerRow } from '../api/types';
import { explainRow, isMissed } from './reasons';

test.each([
  ['pending', 'paused', /^Waiting for the paused scheduler/],
  ['missed', 'paused', /^The scheduler was paused/],
  ['late', 'paused', /^Launched late.*when the scheduler was resumed/],
  ['skipped', 'drained', /^Every matching node was drained/],
])('the outcome %s with the reason %s is explained', (outcome, reason, expected) => {
  const { title, text } = explainRow({ outcome, reason } as LedgerRow);
  expect(`${title} ${text}`).toMatch(expected);
});

test('a drain counts as a missed run, and a pause does not', () =>
  expect(['drained', 'paused'].map(isMissed)).toEqual([true, false]));
