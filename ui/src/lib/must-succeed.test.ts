import { expect, test } from 'vitest';
import { type Draft, withParents } from './draft';
import { mustSucceed } from './must-succeed';

const job = (command: string, more: Partial<Draft> = {}): Draft => ({
  name: 'export',
  schedule: '@daily',
  executor_config: { command },
  ...more,
});

test('the default follows the missed-run policy', () => {
  const missed_runs = { policy: 'all', window: '1h' } as const;
  expect(mustSucceed(job('true'))).toBe('latest');
  expect(mustSucceed(job('true', { missed_runs }))).toBe('each');
  expect(mustSucceed(job('true', { missed_runs, must_succeed: 'latest' }))).toBe('latest');
});

test('each is the default of a scheduled job that names its time', () => {
  for (const text of ['$DKRON_SCHEDULED_AT', '${DKRON_PIPELINE_SCHEDULED_AT%T*}', '$(DKRON_SCHEDULED_AT)'])
    expect(mustSucceed(job(`export ${text}`))).toBe('each');
  expect(mustSucceed(job('export $DKRON_RUN_ID'))).toBe('latest');
  for (const more of [{ schedule: '@manually' }, { parent_job: 'a' }, { parents: ['a', 'b'] }])
    expect(mustSucceed(job('export $DKRON_SCHEDULED_AT', more))).toBe('latest');
});

test('a job loses the field when it gets a parent', () => {
  const each = job('true', { must_succeed: 'each' });
  expect({ ...each, ...withParents([]) }.must_succeed).toBe('each');
  expect({ ...each, ...withParents(['a']) }.must_succeed).toBeUndefined();
});
