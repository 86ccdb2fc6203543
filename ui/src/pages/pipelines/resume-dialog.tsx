// Previews the resume of a pipeline run with a dry run, and starts it.
import { useState } from 'react';
import { useMutation, useQuery, useQueryClient } from '@tanstack/react-query';
import { ApiError, change, post } from '../../api/client';
import { pipelinePath, usePipelineRun } from '../../api/history';
import type { Schemas } from '../../api/types';
import { Switch } from '../../parts/fields';
import { Dialog, tell } from '../../parts/overlay';
import type { ResumeTarget } from '../../parts/resume-run';
import { ShortList } from '../../parts/short-list';
import { Moment } from '../../parts/time';
import { WriteButton } from '../../parts/write-button';
import { Changes, Note, Obstacles } from './run-notes';

export default function ResumeRunDialog({ job, id, from, onClose }: ResumeTarget & { onClose: () => void }) {
  const client = useQueryClient();
  const run = usePipelineRun(job, id).data;
  const [withUncertain, setWithUncertain] = useState(false);
  const path = `${pipelinePath(job, id)}/resume`;
  const request = { from, include_may_have_run: withUncertain };
  const plan = useQuery({
    queryKey: ['resume-plan', path, request],
    queryFn: () => post<Schemas['PipelineResume']>(path, { ...request, dry_run: true }),
    refetchInterval: false, // Dry runs are audited.
    refetchOnWindowFocus: false,
    gcTime: 0,
  });
  const resume = useMutation({
    mutationFn: () => change('POST', path, request),
    onSuccess: ({ warning }) => {
      onClose();
      tell(`The pipeline run was resumed. ${warning}`);
      void client.invalidateQueries({ predicate: ({ queryKey }) => queryKey[0] !== 'resume-plan' });
    },
  });
  const uncertain = run?.steps.filter((step) => step.may_have_run).map((step) => step.job) ?? [];
  const error = resume.error ?? plan.error;
  const needsChoice =
    uncertain.length > 0 && error instanceof ApiError && error.detail === 'step_may_be_running';
  return (
    <Dialog title={from ? `Resume from ${from}?` : 'Resume this pipeline run?'} onClose={onClose}>
      <div className="dialog-body stack">
        {run && (
          <p className="soft">
            The run of {run.job} for <Moment at={run.scheduled_at ?? run.started_at} /> keeps its time and its
            values.{' '}
            {from
              ? 'This step and those below it run again, even if they succeeded.'
              : 'Work that succeeded is kept.'}
          </p>
        )}
        {plan.isPending && <p className="soft">Loading …</p>}
        {plan.isSuccess && (
          <section aria-label="Steps that start">
            <p>These steps start now, and those below them follow:</p>
            <ShortList items={plan.data.steps} className="names mono" />
          </section>
        )}
        {run?.may_have_been_finished && (
          <p className="note">
            This run may have been finished before the restore or recovery. Check that first, or its steps
            could run a second time.
          </p>
        )}
        <Note title="May have run, or still be running" items={uncertain} />
        {uncertain.some((name) => name !== from) && (
          <Switch
            label="Also start the steps that may have run"
            value={withUncertain}
            onChange={setWithUncertain}
            hint="Their results were lost. Check first that they are safe to repeat."
          />
        )}
        {plan.isSuccess && !from && !withUncertain && <Obstacles run={run} />}
        <Changes run={run} />
        {error && (
          <p className="note error" role="alert">
            {needsChoice ? 'Nothing can start without the steps that may have run.' : error.message}
          </p>
        )}
      </div>
      <footer>
        <button type="button" data-focus onClick={onClose}>
          Back
        </button>
        <WriteButton
          className="primary"
          disabled={!plan.isSuccess || resume.isPending}
          onClick={() => resume.mutate()}
        >
          Resume
        </WriteButton>
      </footer>
    </Dialog>
  );
}
