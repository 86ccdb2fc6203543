import { expect, test } from 'vitest';
import type { Draft } from './draft';
import { withoutRefused, withSuggestedDst, withSuggestedWait } from './timing';

const job = (more: Partial<Draft>): Draft => ({ name: 'export', schedule: '@daily', ...more });
const REFUSING: Partial<Draft>[] = [
  { parent_job: 'other' },
  { missed_runs: { policy: 'skip' } },
  { missed_runs: { policy: 'latest', window: '0s' } },
  { missed_runs: { policy: 'all', window: '0' } },
];

test.each([
  ['0 30 2 * * *', true],
  ['@daily', true],
  ['0 0 9 1W * *', true],
  ['0 ~ ~ * * *', true],
  ['0 0 */2 * * *', true],
  ['CRON_TZ=Europe/Berlin 0 30 2 * * *', true],
  ['0 0 * * * *', false],
  ['@hourly', false],
  ['@every 24h', false],
  ['@at 2099-01-01T00:00:00Z', false],
  ['@manually', false],
])('a new job with the schedule %s runs once when the clocks change: %s', (schedule, isChosen) => {
  expect(withSuggestedDst(job({ schedule })).dst_policy).toBe(isChosen ? 'run_once_after_gap' : undefined);
});

test('a new job waits for a node if it has times of its own, and may run late', () => {
  expect(withSuggestedWait(job({})).on_no_node).toBe('wait');
  for (const more of [...REFUSING, { schedule: '@manually' }])
    expect(withSuggestedWait(job(more))).not.toHaveProperty('on_no_node');
});

test('the choices of the user stay', () => {
  const own = job({ on_no_node: 'fail', dst_policy: 'skip' });
  expect(withSuggestedDst(withSuggestedWait(own))).toEqual(own);
});

test('only what the server would refuse is dropped', () => {
  for (const more of REFUSING)
    expect(withoutRefused(job({ ...more, on_no_node: 'wait' }))).toEqual(job(more));
  expect(withoutRefused(job({ on_closed: 'next' }))).toEqual(job({}));
  for (const stored of [
    job({ on_no_node: 'wait', on_closed: 'next', not_on: ['holidays'] }),
    job({ on_no_node: 'fail', missed_runs: { policy: 'skip' }, on_closed: 'skip' }),
  ])
    expect(withoutRefused(stored)).toEqual(stored);
});
