import { expect, test } from 'vitest';
import { isRunNumber, parseRunId } from './run-id';

test('$DKRON_RUN_ID names a job and one of its runs', () => {
  expect(parseRunId(' caf%C3%A9/1798734649817546919/2\n')).toEqual({
    job: 'café',
    run: '1798734649817546919',
  });
  expect(parseRunId('café/17/node1')).toEqual({ job: 'café', run: '17' });
});

test.each([null, '', '17', '17-node1', 'a/17', 'a/x/1', 'a/17/1/2', '%zz/17/1'])(
  '%s is not such a value',
  (text) => {
    expect(parseRunId(text)).toBeUndefined();
  },
);

test('a short number is not taken for a run', () => {
  expect(['1798734649817546919', '2024'].map(isRunNumber)).toEqual([true, false]);
});
