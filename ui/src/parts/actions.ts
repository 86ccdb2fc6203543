// What people do to jobs and runs. Each tells how it went, with the server's own words when it failed.
import type { ReactNode } from 'react';
import { useNavigate } from 'react-router';
import { useQuery, useQueryClient } from '@tanstack/react-query';
import { ApiError, change, isKnown, jobPath } from '../api/client';
import { mayOnJob } from '../api/permissions';
import type { Job, RunInputs } from '../api/types';
import { groupAddress } from '../lib/addresses';
import { isStep } from '../lib/pipeline';
import { makeStore } from '../lib/store';
import { ask, tell } from './overlay';

const started = makeStore<string[]>([]);
/** Groups of the runs that were started from here. */
export const useStarted = started.use;

const cancelled = makeStore<string[]>([]);
/** Ids of runs that were told to end from here. */
export const useCancelled = cancelled.use;

export const messageOf = (error: unknown) => (error instanceof Error ? error.message : String(error));

/** Asks before it overrides the job's concurrency policy. Null if the user went back. */
async function postRun(name: string, rest: string, inputs?: RunInputs) {
  try {
    return await change<Job>('POST', jobPath(name, rest), inputs);
  } catch (error) {
    if (!(error instanceof ApiError) || error.detail !== 'conflicting_run') throw error;
  }
  const isConfirmed = await ask({
    title: `${name} was not started`,
    text: 'Another run is in progress, and the job’s concurrency policy does not allow both at once.',
    action: 'Run anyway',
    isDangerous: true,
  });
  const path = jobPath(name, `${rest}${rest.includes('?') ? '&' : '?'}respect_concurrency=false`);
  return isConfirmed ? change<Job>('POST', path, inputs) : null;
}

export function useActions() {
  const client = useQueryClient();
  const navigate = useNavigate();

  /** Starts a run and opens it, unless the user may not read it or has left the page meanwhile. */
  const start = async (name: string, rest: string, inputs?: RunInputs) => {
    const place = window.location.hash;
    const answer = await postRun(name, rest, inputs);
    if (!answer) return null;
    started.set([...started.get(), answer.group]);
    const mayRead = await mayOnJob(name, 'logs').catch(() => false);
    if (answer.group && mayRead && place === window.location.hash) navigate(groupAddress(name, answer.group));
    return answer;
  };

  /** True when it was done. `work` gives null if the user went back. */
  const attempt = async (
    work: () => Promise<{ warning: string } | null | void>,
    done: string,
    failed: string,
  ) => {
    try {
      const answer = await work();
      if (answer === null) return false;
      tell(answer?.warning ? `${done} ${answer.warning}` : done);
      return true;
    } catch (error) {
      tell(`${failed} ${messageOf(error)}`, true);
      return false;
    } finally {
      void client.invalidateQueries();
    }
  };

  /** The same for what cannot be taken back. */
  const confirmed = async (
    title: string,
    text: ReactNode,
    action: string,
    ...[work, done, failed]: Parameters<typeof attempt>
  ) => (await ask({ title, text, action, isDangerous: true })) && attempt(work, done, failed);

  return {
    attempt,
    confirmed,
    run: (name: string, inputs?: RunInputs) =>
      attempt(() => start(name, '/run', inputs), `${name} was started.`, `${name} was not started:`),
    replay: (name: string, id: string) =>
      attempt(
        async () =>
          (await import('../pages/job/replay')).replayAfterAsking(name, id, (path) => start(name, path)),
        `${name} was started again.`,
        `${name} was not started:`,
      ),
    setDisabled: (name: string, disabled: boolean) =>
      attempt(
        () => change<Job>('POST', jobPath(name, `/toggle?disabled=${disabled}`)),
        `${name} is ${disabled ? 'disabled' : 'enabled'}.`,
        `${name} was not changed:`,
      ),
    release: async (job: Job) => {
      const isReleased = await attempt(
        () => change('DELETE', jobPath(job.name, '/hold')),
        `${job.name} was released.`,
        `${job.name} was not released:`,
      );
      if (!isReleased || !isStep(job)) return;
      await import('../pages/pipelines/held-runs')
        .then(({ offerHeldRuns }) => offerHeldRuns(job.name))
        .catch((error) => tell(`Could not list the runs that the hold stopped: ${messageOf(error)}`, true));
      void client.invalidateQueries();
    },
    remove: ({ name, troubles }: Job) =>
      confirmed(
        `Delete ${name}?`,
        'The job, its executions and their output will be deleted permanently.' +
          (troubles?.includes('owed') ? ' The work that it still owes will never be finished.' : ''),
        'Delete job',
        () => change('DELETE', jobPath(name)),
        `${name} was deleted.`,
        `${name} was not deleted:`,
      ),
    clear: (name: string) =>
      confirmed(
        `Clear the executions of ${name}?`,
        'All executions and their output will be deleted, and the job’s counters will be reset.',
        'Clear executions',
        () => change('DELETE', jobPath(name, '/executions')),
        'The executions were cleared.',
        'The executions were not cleared:',
      ),
    cancel: (name: string, id: string) =>
      confirmed(
        `Cancel this execution of ${name}?`,
        'The attempt will be stopped and not retried. Work that it has already done is not undone.',
        'Cancel execution',
        async () => {
          await change('POST', jobPath(name, `/executions/${encodeURIComponent(id)}/cancel`));
          cancelled.set([...cancelled.get(), id]);
        },
        'The execution is being canceled.',
        'The execution was not canceled:',
      ),
    cancelAll: (name: string) =>
      confirmed(
        `Cancel all runs of ${name}?`,
        'The runs will be stopped on every node. Work that they have already done is not undone.',
        'Cancel runs',
        () => change('POST', jobPath(name, '/cancel')),
        'The runs are being canceled.',
        'Not all runs were canceled:',
      ),
    cancelBackfill: (name: string) =>
      confirmed(
        `Cancel the backfill of ${name}?`,
        'Its remaining times will not run, and its runs in progress will be stopped.',
        'Cancel backfill',
        () => change('DELETE', jobPath(name, '/backfill')),
        'The backfill was canceled.',
        'The backfill was not canceled:',
      ),
    cancelNode: (node: string) =>
      confirmed(
        `Cancel all runs on ${node}?`,
        'The runs on this node will be stopped. Work that they have already done is not undone.',
        'Cancel runs',
        () => change('POST', `v1/busy/cancel?node=${encodeURIComponent(node)}`),
        'The runs are being canceled.',
        'Not all runs were canceled:',
      ),
    setPaused: (paused: boolean) =>
      attempt(
        () => change('POST', paused ? 'v1/pause' : 'v1/unpause'),
        `Read-only mode was turned ${paused ? 'on' : 'off'}.`,
        `Read-only mode was not turned ${paused ? 'on' : 'off'}:`,
      ),
  };
}

/** Whether the server has a feature; undefined until that is known. */
export const useKnown = (path: string) =>
  useQuery({
    queryKey: ['known', path],
    queryFn: () => isKnown(path),
    staleTime: Infinity,
    refetchInterval: false,
  }).data;
export const useCanCancel = () => useKnown('v1/jobs/x/executions/y/cancel') ?? false;
