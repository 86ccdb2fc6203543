// The Resume button of a pipeline run. Its dialog outlives the button, which disappears with the failure.
import { usePipelineRuns } from '../api/history';
import type { Job } from '../api/types';
import { findStoppedRun, isInPipeline, isResumableAt } from '../lib/pipeline';
import { makeStore } from '../lib/store';
import { Icon } from './icon';
import { later } from './later';
import { WriteButton } from './write-button';

const ResumeRunDialog = later(() => import('../pages/pipelines/resume-dialog'));

export interface ResumeTarget {
  job: string;
  id: string;
  from?: string; // The step to repeat.
}
const target = makeStore<ResumeTarget | null>(null);

export const askResume = (wanted: ResumeTarget) => target.set(wanted);

export function ResumeRunDialogs() {
  const wanted = target.use();
  return wanted && <ResumeRunDialog {...wanted} onClose={() => target.set(null)} />;
}

/** The ID of the pipeline run that the job should offer to resume. */
export const useStoppedRun = (job: Job) =>
  findStoppedRun(usePipelineRuns(job.name, 'resumable', isInPipeline(job)).data ?? [], job);

export function ResumeButton({ job, id, isSmall }: ResumeTarget & { isSmall?: boolean }) {
  return (
    <WriteButton
      needs={['run', job]}
      className={isSmall ? 'small resume' : 'primary'}
      aria-label={`Resume the pipeline run of ${job}`}
      onClick={() => askResume({ job, id })}
    >
      <Icon name="again" size={14} />
      Resume …
    </WriteButton>
  );
}

/** For the rows of a list, which share one request for each job. */
export function ResumeIfStopped({ job, id }: ResumeTarget) {
  const run = usePipelineRuns(job, 'resumable').data?.find((one) => one.id === id);
  return run && isResumableAt(run, job) && <ResumeButton job={job} id={id} isSmall />;
}
