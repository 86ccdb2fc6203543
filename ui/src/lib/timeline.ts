// Lays out the runs of many jobs over time.
import type { ListedRun, Span } from '../api/history';
import { durationScale } from './scale';
import { inputIn, instantIn } from './time';

const LANE_LIMIT = 8;
export const PROBLEMS = ['failed', 'partially_failed', 'blocked', 'missed', 'unknown'];

export interface Row {
  name: string;
  bars: (Span & { run: ListedRun; lane: number })[];
  lanes: number; // More than one: runs overlapped.
  problems: number;
}

function spanOf(run: ListedRun, now: number): Span {
  const from = Date.parse(run.started_at ?? run.time);
  const isOpen = run.outcome === 'running' || run.outcome === 'waiting';
  return { from, to: Math.max(from, isOpen ? now : Date.parse(run.finished_at ?? run.until ?? run.time)) };
}

const inOrder = (runs: ListedRun[], now: number) =>
  runs.map((run) => ({ run, ...spanOf(run, now) })).sort((a, b) => a.from - b.from);

/** Rows with a failure come first, and then those with other problems. The name '' stands for no node. */
export function layOutRows(runs: ListedRun[], byNode: boolean, now: number): Row[] {
  const rows = new Map<string, Row & { ends: number[]; rank: number }>();
  for (const bar of inOrder(runs, now)) {
    const { job, nodes, outcome } = bar.run;
    for (const name of !byNode ? [job] : nodes.length > 0 ? nodes : ['']) {
      const row = rows.get(name) ?? {
        name,
        bars: [],
        lanes: 1,
        problems: 0,
        ends: [],
        rank: PROBLEMS.length,
      };
      rows.set(name, row);
      let lane = 0;
      if (nodes.length > 0) {
        while (lane < LANE_LIMIT - 1 && (row.ends[lane] ?? 0) > bar.from) ++lane;
        row.ends[lane] = bar.to;
      }
      row.bars.push({ ...bar, lane });
      row.lanes = Math.max(row.lanes, lane + 1);
      if (!PROBLEMS.includes(outcome)) continue;
      row.problems += bar.run.count || 1;
      row.rank = Math.min(row.rank, PROBLEMS.indexOf(outcome));
    }
  }
  return [...rows.values()].sort((a, b) => a.rank - b.rank || a.name.localeCompare(b.name));
}

/** At most `count` round times on the clocks of the zone. */
export function timeTicks({ from, to }: Span, count: number, zone: string): number[] {
  const step = Math.max(1_000, durationScale(to - from, count).ticks[1]!);
  const first = Math.ceil(Date.parse(`${inputIn(zone, from)}Z`) / step) * step;
  const ticks = Array.from({ length: count }, (_, i) =>
    Date.parse(instantIn(zone, inputIn('UTC', first + i * step))),
  );
  return [...new Set(ticks)].filter((tick) => tick >= from && tick < to);
}
