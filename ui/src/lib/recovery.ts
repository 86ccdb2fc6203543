// Describes a recovery plan and the jobs that are due, and follows a server that recovers or rejoins.
import type { DueJob, JobDifference, RecoveryPlan } from '../api/cluster';
import { countOf, formatCount } from './count';

export const undoesRecovery = (plan: RecoveryPlan) => plan.overruled_epoch !== '0';

export const describePendingRun = (run: { job: string; kind: string; may_have_run?: boolean }) =>
  `${run.job}: ${run.kind}${run.may_have_run ? '; it may have run on the lost servers, so it is owed instead' : ''}`;

/** Empty if no retry is pending. */
export const describeRetryRisk = (pending: { kind: string }[]) =>
  pending.some((run) => run.kind === 'retry')
    ? 'The lost servers may already have run these retries. If the work is done, cancel the run while the scheduler is paused.'
    : '';

/** How a survivor that will be reset differs from the chosen one. */
export function describeFollower(plan: RecoveryPlan, other: RecoveryPlan['others'][number]): string {
  const entries = (count: number) => countOf(count, 'log entry', 'log entries');
  const state = other.damage
    ? `is damaged (${other.damage})`
    : other.recovery_epoch !== plan.recovery_epoch
      ? 'is from a different recovery epoch'
      : other.lacks > 0
        ? `lacks ${entries(other.lacks)}`
        : 'is up to date';
  return `${other.node} ${state}${other.alone > 0 ? `, and loses ${entries(other.alone)} that only it has` : ''}`;
}

/** The changes that may not have been committed. Those that users made come first. */
export const uncertainChanges = (plan: RecoveryPlan) =>
  [...plan.forced].sort((a, b) => +b.by_people - +a.by_people).flatMap((entry) => entry.commands);

/** The jobs that were running on a lost server. */
export function interruptedJobs({ outlook, lost }: RecoveryPlan): string[] {
  const runs = outlook?.running.filter((run) => lost.some((server) => server.id === run.node));
  return [...new Set(runs?.map((run) => run.job))];
}

/** One-off jobs come first, because running one twice or not at all does the most harm. */
export function sortDueJobs(jobs: DueJob[]): DueJob[] {
  const rank = (job: DueJob) => (job.one_off ? 0 : 2) + (job.runs > 0 ? 0 : 1);
  return [...jobs].sort((a, b) => rank(a) - rank(b));
}

export const describeRuns = (runs: number) =>
  runs === 0 ? 'Will not run' : runs === 1 ? 'Will run once' : `Will run ${formatCount(runs)} times`;

export function describeOutlook(job: Pick<DueJob, 'runs' | 'may_have_run'>, skipsAll = false): string {
  const runs = skipsAll ? 0 : job.runs;
  if (!job.may_have_run) return describeRuns(runs);
  return runs === 0 ? 'May have run, so it is owed' : `Partly owed. ${describeRuns(runs)}`;
}

export function describeDifference({ difference, fields }: JobDifference, server: string): string {
  if (difference === 'changed') return `Differs in ${fields.join(', ')}`;
  return difference === 'only_on_fenced' ? `Only on ${server}` : 'Only in the recovered cluster';
}

export const TRANSITION_TIMEOUT_MS = 60_000;
const PROBE_INTERVAL_MS = 250;

/**
 * Polls a server until it is ready, and returns its leader. `probe` rejects while the port is closed.
 * A server keeps the error of an earlier attempt until it reopens its port, so `earlierError` ends the
 * wait only after the port was seen closed.
 */
export async function waitForLeader(
  probe: () => Promise<{ leader: string; error: string }>,
  earlierError: string,
): Promise<string> {
  let wasClosed = false;
  let error = '';
  for (const end = Date.now() + TRANSITION_TIMEOUT_MS; Date.now() < end;) {
    const state = await probe().catch(() => null);
    if (state?.leader) return state.leader;
    wasClosed ||= !state;
    error = state?.error ?? '';
    if (error && (wasClosed || error !== earlierError)) break;
    await new Promise((resume) => setTimeout(resume, PROBE_INTERVAL_MS));
  }
  throw new Error(
    error ||
      `this server is not ready after ${TRANSITION_TIMEOUT_MS / 1000} s. It may still succeed; check its log and dkron status`,
  );
}
