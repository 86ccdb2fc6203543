import { expect, test } from 'vitest';
import { Pace } from './pace';

test('only repeated slow responses slow the polls of their list down', () => {
  const pace = new Pace();
  pace.record('all', 2_000);
  expect(pace.idleMs('all')).toBe(0);
  pace.record('all', 3_000);
  expect([pace.idleMs('all'), pace.idleMs('other')]).toEqual([40_000, 0]);
  pace.record('all', 10);
  expect(pace.idleMs('all')).toBe(200);
});
