import { expect, test } from 'vitest';
import { countScale, durationScale } from './scale';

test('a scale has round steps, and reaches the largest value', () => {
  expect(countScale(1, 3).ticks).toEqual([0, 1]);
  expect(countScale(1_204, 3).ticks).toEqual([0, 500, 1_000, 1_500]);
  expect(durationScale(35, 4).ticks).toEqual([0, 10, 20, 30, 40]);
  expect(durationScale(100_000, 4).ticks).toEqual([0, 30_000, 60_000, 90_000, 120_000]);
  expect(durationScale(9 * 86_400_000, 3).top).toBe(10 * 86_400_000);
});
