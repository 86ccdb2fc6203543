import { expect, test } from 'vitest';
import type { Draft } from './draft';
import { waitsByDefault, withoutRefused } from './timing';

const job = (more: Partial<Draft>): Draft => ({ name: 'export', schedule: '@daily', ...more });
const REFUSING: Partial<Draft>[] = [
  { parent_job: 'other' },
  { missed_runs: { policy: 'skip' } },
  { missed_runs: { policy: 'latest', window: '0s' } },
  { missed_runs: { policy: 'all', window: '0' } },
];

test('a job waits for a node if it has times of its own, and may run late', () => {
  expect(waitsByDefault(job({}))).toBe(true);
  for (const more of [...REFUSING, { schedule: '@manually' }]) expect(waitsByDefault(job(more))).toBe(false);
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
