import { expect, test } from 'vitest';
import type { ListedRun } from '../api/history';
import { formatClock } from './time';
import { layOutRows, timeTicks } from './timeline';

const at = (time: number) => new Date(time).toISOString();
const run = (job: string, from: number, to: number, more: Partial<ListedRun> = {}) =>
  ({ job, time: at(from), finished_at: at(to), outcome: 'success', nodes: ['n'], ...more }) as ListedRun;

test('overlapping runs are stacked, and rows with problems come first', () => {
  const runs = [run('a', 5, 6), run('a', 2, 4), run('a', 1, 3), run('b', 0, 9, { outcome: 'failed' })];
  const lanes = (byNode: boolean) =>
    layOutRows(runs, byNode, 10).map((row) => row.name + row.bars.map((bar) => bar.lane).join(''));
  expect(lanes(false)).toEqual(['b0', 'a010']);
  expect(lanes(true)).toEqual(['n0121']);
});

test('ticks stay round across a daylight saving change', () => {
  const from = Date.parse('2027-03-27T20:10:00Z');
  const ticks = timeTicks({ from, to: from + 86_400_000 }, 4, 'Europe/Berlin');
  expect(ticks.map((tick) => formatClock(new Date(tick), 'Europe/Berlin'))).toEqual([
    '00:00:00',
    '06:00:00',
    '12:00:00',
    '18:00:00',
  ]);
});
