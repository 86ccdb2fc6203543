import { expect, test } from 'vitest';
import type { Job } from '../api/types';
import { jobState, STATE_NAMES } from './status';

test('a job that needs attention because it has no node says so, also while its run waits', () => {
  const job = { name: 'export', status: 'success', troubles: ['no_node'] } as Job;
  for (const isWaiting of [false, true])
    expect(STATE_NAMES[jobState(job, { now: 0, isWaiting })]).toBe('Waiting for a node');
});
