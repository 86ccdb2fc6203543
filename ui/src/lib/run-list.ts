// Joins a job's ledger with its runs: one entry for each scheduled time, range of times, or other run.
import type { LedgerRow } from '../api/types';
import { countOf } from './count';
import { isMissed } from './reasons';
import { resultState, type Run, type State } from './status';

export interface Entry {
  key: string;
  at: number; // Orders the list.
  origin: number; // Where the entry's timeline begins.
  state: State;
  row?: LedgerRow;
  run?: Run; // Absent if nothing ran, its executions are no longer kept, or the user may not read them.
}

export const hasNode = (run: Run) => run.executions.some((execution) => execution.node_name);

const isLaunch = (row: LedgerRow) => ['launched', 'late', 'backfilled'].includes(row.outcome);

/** A launch alone is never shown as a success. */
function stateOf(row: LedgerRow, run?: Run): State {
  if (row.result === 'waiting') return 'waiting';
  // The server decides a run's outcome. The executions only add how it failed, or that it is retried.
  if (run && (!row.result || ['running', 'failed'].includes(row.result))) return run.state;
  if (row.result) return resultState(row.result, row.http_error);
  if (isLaunch(row)) return 'unknown';
  if (row.may_have_run || row.outcome === 'unknown') return 'uncertain';
  if (row.outcome === 'pending' || row.outcome === 'waiting' || row.reason === 'queued') return 'waiting';
  if (row.reason === 'blocked') return 'blocked';
  return row.outcome === 'missed' || isMissed(row.reason) ? 'missed' : 'skipped';
}

/** A time at which no node matched leaves a failed execution that has no node. */
function isRecordOf(row: LedgerRow, { executions: [first] }: Run): boolean {
  if (isLaunch(row) || row.outcome === 'waiting' || first!.repeats) return false;
  const at = Date.parse(first!.scheduled_at ?? '');
  return Date.parse(row.scheduled_at) <= at && at <= Date.parse(row.until);
}

/** Both lists and the result are newest first. */
export function joinRuns(rows: LedgerRow[], runs: Run[]): Entry[] {
  const rest = new Map(runs.map((run) => [run.group, run]));
  const launched = new Set(rows.map((row) => row.group));
  const nodeless = runs.filter((run) => !hasNode(run) && !launched.has(run.group));
  const entries = rows.map((row): Entry => {
    const records = nodeless.filter((run) => isRecordOf(row, run));
    const run = rest.get(row.group ?? '') ?? records[0];
    for (const group of [row.group ?? '', ...records.map((record) => record.group)]) rest.delete(group);
    const at = Date.parse(row.until);
    const origin = run && row.outcome === 'backfilled' ? run.started : at;
    return {
      key: `${row.scheduled_at} ${row.outcome} ${row.group}`,
      at,
      origin,
      state: stateOf(row, run),
      row,
      run,
    };
  });
  for (const run of rest.values()) {
    const { scheduled_at, repeats } = run.executions[0]!;
    const at = scheduled_at && !repeats ? Date.parse(scheduled_at) : run.started;
    entries.push({ key: run.group, at, origin: run.started, state: run.state, run });
  }
  return entries.sort((a, b) => b.at - a.at);
}

export const isProblem = ({ state, row }: Entry) =>
  row?.outcome === 'late' || !['success', 'running', 'unknown'].includes(state);

/** Whether the entry's times had no run, so that a backfill of missed times would run them. */
export const hadNoRun = ({ row, state }: Entry) =>
  !!row && !isLaunch(row) && state !== 'waiting' && state !== 'blocked';

/** "node1", or "3 nodes, 5 attempts". */
export function describePlaces({ executions }: Run): string {
  const nodes = [...new Set(executions.map((execution) => execution.node_name))];
  const where = nodes.length > 1 ? countOf(nodes.length, 'node', 'nodes') : (nodes[0] ?? '');
  return executions.length > nodes.length ? `${where}, ${executions.length} attempts` : where;
}
