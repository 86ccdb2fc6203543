import { expect, test } from 'vitest';
import { declaredInputs, firstValues, givenInputs, missingInputs } from './inputs';

const job = {
  inputs: {
    TABLE: { required: true },
    MODE: { required: true, default: 'full', options: ['full', 'quick'] },
    NOTE: null,
  },
};

test('fields begin with the usual values, or with those of an earlier run that are still taken', () => {
  expect(firstValues(job)).toEqual({ TABLE: '', MODE: 'full', NOTE: '' });
  expect(firstValues(job, { TABLE: 'users', MODE: 'quick', GONE: 'x' })).toEqual({
    TABLE: 'users',
    MODE: 'quick',
    NOTE: '',
  });
  expect(firstValues(job, { MODE: 'slow' }).MODE).toBe('full');
});

test('what a run cannot do without comes first', () => {
  const inputs = { A: { required: true, default: '' }, B: null, C: { required: true } };
  expect(declaredInputs({ inputs }).map(([name]) => name)).toEqual(['C', 'A', 'B']);
});

test('only what is needed and has no usual value is missing', () => {
  expect(missingInputs(job, firstValues(job))).toEqual(['TABLE']);
  expect(missingInputs(job, { TABLE: 'users' })).toEqual([]);
  expect(missingInputs({}, {})).toEqual([]);
});

test('a field is sent only if it differs from its default', () => {
  expect(givenInputs(job, { TABLE: 'users', MODE: 'full', NOTE: '' })).toEqual({ TABLE: 'users' });
  expect(givenInputs(job, { TABLE: 'users', MODE: '', NOTE: 'x' })).toEqual({
    TABLE: 'users',
    MODE: '',
    NOTE: 'x',
  });
});
