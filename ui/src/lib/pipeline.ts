// Which pipeline runs a job can offer to resume.
import type { PipelineRun } from '../api/history';
import type { Job } from '../api/types';
import { parentsOf } from './words';

export const isStep = (job: Job) => parentsOf(job).length > 0;

export const isInPipeline = (job: Job) => isStep(job) || !!job.dependent_jobs?.length;

/** A job that the user may not read has a name such as "(hidden 1)". */
export const isHidden = (name: string) => name.startsWith('(');

export const isUnsuccessful = (outcome: string) =>
  ['failed', 'partially_failed', 'cancelled', 'skipped', 'blocked'].includes(outcome);

/** Now, or as soon as max_active_runs allows it. */
export const isResumable = (run: PipelineRun) => run.can_resume || run.can_resume_later === true;

/** Whether the run can be resumed, and the job is its root or one of the steps that are left. */
export function isResumableAt(run: PipelineRun, job: string): boolean {
  const step = run.steps.find((one) => one.job === job);
  return (
    isResumable(run) && (run.job === job || (step ? isUnsuccessful(step.outcome) : run.omitted_steps > 0))
  );
}

/** The run that the job's state is about, if it can be resumed. `runs` has the newest first. */
export function findStoppedRun(runs: PipelineRun[], job: Pick<Job, 'name' | 'failed_pipeline_run'>) {
  const isPending = (run: PipelineRun) =>
    run.steps.some((step) => step.job === job.name && step.outcome === 'waiting');
  const run =
    runs.find(({ id }) => id === job.failed_pipeline_run) ??
    runs.find((one) => !one.is_backfill && !isPending(one));
  return run && isResumableAt(run, job.name) ? run.id : undefined;
}
