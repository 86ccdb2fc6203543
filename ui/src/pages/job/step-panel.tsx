// The selected step of a pipeline run: its outcome and cause, its output, and what can be done about it.
import { useState } from 'react';
import { Link } from 'react-router';
import type { Step } from '../../api/history';
import { useExecutions } from '../../api/queries';
import { groupAddress } from '../../lib/addresses';
import { isHidden, isUnsuccessful } from '../../lib/pipeline';
import { groupRuns, mainExecution } from '../../lib/status';
import { Allowed } from '../../parts/allowed';
import { Fact } from '../../parts/fact';
import { Output } from '../../parts/output';
import { askResume } from '../../parts/resume-run';
import { Moment } from '../../parts/time';
import { WriteButton } from '../../parts/write-button';
import { MarkDialog, type MarkTarget } from '../pipelines/mark-dialog';
import { JobLink } from './job-link';

function StepActions({ job, id, step }: { job: string; id: string; step: Step }) {
  // The dialog keeps its step if a newer run replaces this one on the page.
  const [marked, setMarked] = useState<MarkTarget>();
  const hasFailed = isUnsuccessful(step.outcome) && step.outcome !== 'blocked';
  return (
    <>
      {!isHidden(step.job) && (hasFailed || step.outcome === 'success') && (
        <div className="row">
          {step.changed !== 'deleted' && (
            <WriteButton needs={['run', step.job]} onClick={() => askResume({ job, id, from: step.job })}>
              Resume from this step …
            </WriteButton>
          )}
          {hasFailed && (
            <WriteButton needs={['run', step.job]} onClick={() => setMarked({ job, id, step: step.job })}>
              Mark as done …
            </WriteButton>
          )}
        </div>
      )}
      {marked && <MarkDialog {...marked} onClose={() => setMarked(undefined)} />}
    </>
  );
}

function StepDetails({ step }: { step: Step }) {
  const values = Object.entries(step.values ?? {});
  return (
    <dl className="figures step">
      <Fact name="Step">
        <JobLink name={step.job} />
      </Fact>
      <Fact name="Outcome">{step.text}</Fact>
      {step.cause && <Fact name="Cause">{step.cause}</Fact>}
      {step.warning && <Fact name="Warning">{step.warning}</Fact>}
      {step.started_at && (
        <Fact name="Started">
          <Moment at={step.started_at} />
        </Fact>
      )}
      {step.expected_end && (
        <Fact name="Expected end">
          <Moment at={step.expected_end} />
        </Fact>
      )}
      {step.finish_by && (
        <Fact name="Finish by">
          <Moment at={step.finish_by} />
        </Fact>
      )}
      {step.run_id && <Fact name="Run">{step.run_id}</Fact>}
      {values.length > 0 && (
        <Fact name="Values for the steps below">
          <span className="tags verbatim">
            {values.map(([name, value]) => (
              <code key={name}>
                {name}={value}
              </code>
            ))}
          </span>
        </Fact>
      )}
    </dl>
  );
}

/** Among several attempts, it shows the one that explains the outcome. */
function StepOutput({ job, id }: { job: string; id: string }) {
  const { data, error, isFetching } = useExecutions(job, 1_000);
  const run = groupRuns(data?.rows ?? []).find(({ group }) => group === id);
  if (!run)
    return (
      <p className="soft">
        {error?.message ??
          (isFetching ? 'Loading …' : 'The output is no longer kept, or the run has not started yet.')}
      </p>
    );
  const execution = mainExecution(run);
  return (
    <>
      <p className="soft">
        Attempt {execution.attempt} on {execution.node_name || 'no node'}
        {run.executions.length > 1 && `, one of ${run.executions.length} executions`} ·{' '}
        <Link to={groupAddress(job, id)}>Open run</Link>
      </p>
      <Output key={execution.id} job={job} execution={execution} />
    </>
  );
}

export const StepPanel = ({ job, id, step }: { job: string; id: string; step: Step }) => (
  <section className="step-panel" aria-label="Selected step">
    <StepDetails step={step} />
    {step.run_id && !isHidden(step.job) && (
      <Allowed to={['logs', step.job]}>
        <StepOutput job={step.job} id={step.run_id} />
      </Allowed>
    )}
    <StepActions job={job} id={id} step={step} />
  </section>
);
