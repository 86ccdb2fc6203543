import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { EMPTY_JOB } from './draft';
import { findJobFaults } from './schema';

const { schemas } = JSON.parse(
  readFileSync(new URL('../../../src/roles/api/openapi.json', import.meta.url), 'utf8'),
).components;
const faults = (job: object) => findJobFaults({ name: 'a', ...job }, schemas);

test('what the page itself writes has no faults', () => {
  expect(
    faults({ ...EMPTY_JOB, starts_at: null, expires_at: '2027-01-01T00:00:00Z', success_count: 3 }),
  ).toEqual([]);
  expect(
    faults({ tags: null, inputs: { A: null, B: { options: ['x'] } }, retry_on: ['75', 'lost'] }),
  ).toEqual([]);
});

test('each fault says where it is and what would be good', () => {
  expect(faults({ retries: '3' })).toEqual(['retries must be an integer']);
  expect(faults({ retries: -1 })).toEqual(['retries must be at least 0']);
  expect(faults({ concurrency: 'never' })).toEqual([
    'concurrency must be one of allow, forbid, queue, replace',
  ]);
  expect(faults({ executor_config: { timeout: 5 } })).toEqual(['executor_config.timeout must be a string']);
  expect(faults({ retry_on: ['75', 'always'] })).toEqual(['retry_on[1] cannot be "always"']);
  expect(faults({ inputs: { A: { requierd: true } } })).toEqual(['inputs.A.requierd is an unknown field']);
  expect(faults({ scheduel: '@daily' })).toEqual(['scheduel is an unknown field and will be ignored']);
});

test('a server that does not describe jobs has no objections', () => {
  expect(findJobFaults({ retries: '3' }, {})).toEqual([]);
});
