// The states that people tell apart, and how a job or a run comes to its state.
import type { Execution, Job, LedgerRow } from '../api/types';
import { isTime } from './time';

export type State =
  | 'success'
  | 'doubtful'
  | 'failed'
  | 'partial'
  | 'incomplete'
  | 'lost'
  | 'missed'
  | 'owed'
  | 'uncertain'
  | 'late'
  | 'running'
  | 'retrying'
  | 'cancelled'
  | 'skipped'
  | 'waiting'
  | 'unknown'
  | 'blocked'
  | 'unneeded'
  | 'overdue'
  | 'nodeless'
  | 'hung'
  | 'lossy'
  | 'endangered'
  | 'breached'
  | 'held'
  | 'stopped'
  | 'new'
  | 'disabled';

export const STATE_NAMES: Record<State, string> = {
  success: 'Success',
  doubtful: 'Success with HTTP error',
  failed: 'Failed',
  partial: 'Partially failed',
  incomplete: 'Pipeline failed',
  lost: 'Lost',
  missed: 'Missed',
  owed: 'Owes work',
  uncertain: 'May have run',
  late: 'Late',
  running: 'Running',
  retrying: 'Waiting to retry',
  cancelled: 'Canceled',
  skipped: 'Skipped',
  waiting: 'Waiting',
  unknown: 'Launched',
  blocked: 'Blocked',
  unneeded: 'Not needed',
  overdue: 'Overdue',
  nodeless: 'Waiting for a node',
  hung: 'A run hangs',
  lossy: 'A setting is dropped',
  endangered: 'Deadline at risk',
  breached: 'Deadline missed',
  held: 'On hold',
  stopped: 'Auto-disabled',
  new: 'Never run',
  disabled: 'Disabled',
};

const RESULT_STATES = { partially_failed: 'partial', unknown: 'uncertain', not_needed: 'unneeded' } as const;

export const resultState = (result: State | keyof typeof RESULT_STATES, httpError?: unknown): State =>
  result === 'success' && httpError
    ? 'doubtful'
    : (RESULT_STATES[result as keyof typeof RESULT_STATES] ?? result);

/** A pipeline run keeps its status while the node of a lost step, which has returned, still runs it. */
export const pipelineState = (run: { status: State; still_running?: boolean }): State =>
  run.still_running ? 'running' : run.status;

export const isRunning = (execution: Execution) => !isTime(execution.finished_at);

export function executionState(execution: Execution): State {
  if (isRunning(execution)) return 'running';
  if (execution.retry_at) return 'retrying';
  if (execution.status === 'cancelled') return 'cancelled';
  if (execution.lost) return 'lost';
  return execution.success ? resultState('success', execution.cause) : 'failed';
}

/** Its last attempt failed; only then the run itself says more about the state. */
export const endedBadly = (job: Job) =>
  isTime(job.last_error) &&
  (!isTime(job.last_success) || new Date(job.last_error) > new Date(job.last_success));

const LATE_MS = 5_000; // A launch takes milliseconds; a clock may differ by seconds.

export const isLate = (job: Job, now: number) =>
  !job.disabled && isTime(job.next) && now - new Date(job.next).getTime() > LATE_MS;

/** What is known besides the job itself. */
export interface Facts {
  now: number;
  isRunning?: boolean;
  isWaiting?: boolean; // For a slot.
  outcome?: LedgerRow; // Of the newest due instant.
  last?: Execution;
}

type Trouble = NonNullable<Job['troubles']>[number];

const TROUBLE_STATES: Record<Trouble, State> = {
  auto_disabled: 'stopped',
  deadline_missed: 'breached',
  deadline_at_risk: 'endangered',
  failing: 'failed',
  pipeline_failed: 'incomplete',
  blocked: 'blocked',
  overdue: 'overdue',
  no_node: 'nodeless',
  hung: 'hung',
  late: 'late',
  missed: 'missed',
  owed: 'owed',
  drops_setting: 'lossy',
};

/** For a job without `troubles`, as the response to a save gives it. */
function guessTrouble(job: Job): Trouble | undefined {
  if (job.deadline_status) return job.deadline_status === 'missed' ? 'deadline_missed' : 'deadline_at_risk';
  if (job.status?.endsWith('failed')) return 'failing';
  if (job.failed_pipeline_run) return 'pipeline_failed';
  if (job.blocked_by) return 'blocked';
  if (job.success_overdue) return 'overdue';
  const lastSuccess = isTime(job.last_success) ? Date.parse(job.last_success) : -Infinity;
  if (isTime(job.last_missed) && Date.parse(job.last_missed) > lastSuccess) return 'missed';
  return undefined;
}

/** The clock and the newest row of the ledger can say more than these. */
const MILD_TROUBLES: Trouble[] = ['missed', 'owed'];

/** What the job is doing, or else the worst of its troubles as the server ranks them. */
export function jobState(job: Job, facts: Facts): State {
  if (job.troubles?.includes('hung')) return 'hung';
  if (facts.isRunning) return 'running';
  if (facts.isWaiting) return job.troubles?.includes('no_node') ? 'nodeless' : 'waiting';
  if (facts.last?.retry_at) return 'retrying';
  if (job.disabled) return job.disabled_reason ? 'stopped' : 'disabled';
  if (job.held_since) return 'held';
  const worst = job.troubles ? job.troubles[0] : guessTrouble(job);
  if (worst && worst !== 'failing' && !MILD_TROUBLES.includes(worst)) return TROUBLE_STATES[worst];
  if (job.status === 'partially_failed') return 'partial';
  if (job.status === 'failed') {
    const last = facts.last && executionState(facts.last);
    return last === 'lost' || last === 'cancelled' ? last : 'failed';
  }
  // A job becomes late without an event, so the server's answer may be from before that.
  if (isLate(job, facts.now)) return 'late';
  if (facts.outcome?.may_have_run && !facts.outcome.group) return 'uncertain';
  if (facts.outcome?.outcome === 'missed') return 'missed';
  if (worst) return TROUBLE_STATES[worst];
  return job.status === 'success' ? 'success' : 'new';
}

/** Executions of one trigger, the newest trigger first. */
export interface Run {
  group: string;
  started: number;
  executions: Execution[]; // In the order of their start.
  state: State;
}

/** An execution that never started counts from when it was recorded. */
export const startOf = ({ started_at, finished_at }: Execution) =>
  Date.parse(isTime(started_at) ? started_at : finished_at);

export const endOf = (execution: Execution, now: number) =>
  isRunning(execution) ? now : Date.parse(execution.finished_at);

export const runDuration = (run: Run, now: number) =>
  Math.max(0, ...run.executions.map((execution) => endOf(execution, now) - run.started));

export function groupRuns(executions: Execution[]): Run[] {
  const groups = new Map<string, Execution[]>();
  for (const execution of executions) {
    const group = execution.group_id ?? execution.id;
    groups.set(group, [...(groups.get(group) ?? []), execution]);
  }
  const runs = [...groups].map(([group, members]) => {
    members.sort((a, b) => a.started_at.localeCompare(b.started_at));
    const started = startOf(members[0]!);
    return { group, started, executions: members, state: runState(members) };
  });
  return runs.sort((a, b) => b.started - a.started);
}

/** The execution that explains the run's state. */
export function mainExecution({ executions, state }: Run): Execution {
  const wanted = state === 'partial' ? 'failed' : state;
  return executions.findLast((execution) => executionState(execution) === wanted) ?? executions.at(-1)!;
}

/** The last attempt of each node counts. */
function runState(executions: Execution[]): State {
  const last = new Map(executions.map((execution) => [execution.node_name, executionState(execution)]));
  const states = new Set(last.values());
  if (states.has('running')) return 'running';
  if (states.has('retrying')) return 'retrying';
  if (states.size === 1) return [...states][0]!;
  const good = states.has('doubtful') ? 'doubtful' : 'success';
  if (!states.has(good)) return states.has('cancelled') ? 'cancelled' : 'failed';
  // A retry replaces one failed attempt, which may have run on another node.
  const failures = executions.filter((execution) => !execution.success).length;
  return failures > executions.filter((execution) => execution.attempt > 1).length ? 'partial' : good;
}
