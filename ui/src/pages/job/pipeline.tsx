// The runs of the pipeline that a job belongs to: one as a graph, and the recent ones as a grid.
import { useState } from 'react';
import { Link, useSearchParams } from 'react-router-dom';
import { change } from '../../api/client';
import {
  pipelinePath,
  type PipelineRun,
  type Step,
  usePipelineRun,
  usePipelineRuns,
} from '../../api/history';
import { useLedger } from '../../api/queries';
import { groupAddress, pipelineAddress } from '../../lib/addresses';
import { countOf } from '../../lib/count';
import { isHidden, isUnsuccessful } from '../../lib/pipeline';
import { useZone } from '../../lib/preferences';
import { explainRow } from '../../lib/reasons';
import { pipelineState, resultState, STATE_NAMES } from '../../lib/status';
import { formatDuration, formatTime } from '../../lib/time';
import { useActions } from '../../parts/actions';
import { Allowed } from '../../parts/allowed';
import { Fact } from '../../parts/fact';
import { Icon, StateBadge, StateIcon } from '../../parts/icon';
import { jobAddress } from '../../parts/palette';
import { askResume, ResumeButton } from '../../parts/resume-run';
import { Moment, Took, useNow } from '../../parts/time';
import { WriteButton } from '../../parts/write-button';
import { MarkDialog, type MarkTarget } from '../pipelines/mark-dialog';
import { Changes, Obstacles } from '../pipelines/run-notes';
import { GraphView } from './graph';

/** A lost step keeps its outcome while its node, which has returned, still runs it. */
const stepState = (step: Step) => (step.still_running ? 'running' : resultState(step.outcome, step.cause));

const JobLink = ({ name }: { name: string }) =>
  isHidden(name) ? name : <Link to={jobAddress(name)}>{name}</Link>;

function CancelRunButton({ job, run }: { job: string; run: PipelineRun }) {
  const { confirmed } = useActions();
  const cancel = () =>
    confirmed(
      'Cancel this pipeline run?',
      'Its running and waiting steps will be stopped, except “finally” steps. You can resume it later.',
      'Cancel pipeline run',
      () => change('POST', `${pipelinePath(job, run.id)}/cancel`),
      'The pipeline run is being canceled.',
      'The pipeline run was not canceled:',
    );
  return (
    <WriteButton needs={['cancel', job]} className="danger-text" onClick={() => void cancel()}>
      <Icon name="stop" size={14} />
      Cancel …
    </WriteButton>
  );
}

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

/** A time for which the root did not start has no pipeline run, so the latest run would mislead. */
function UnstartedRoot({ latest }: { latest: PipelineRun }) {
  const row = useLedger(latest.job, 1, !isHidden(latest.job)).data?.rows[0];
  if (!row || row.group || Date.parse(row.until) <= Date.parse(latest.scheduled_at ?? latest.started_at))
    return null;
  return (
    <p className="notice warning">
      <span>
        <strong>
          {latest.job} has no run for <Moment at={row.until} />.
        </strong>{' '}
        {explainRow(row).title}.
      </span>
      <Link to={jobAddress(latest.job, 'executions')}>Open its runs</Link>
    </p>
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
      {step.run_id && (
        <Allowed to={['logs', step.job]}>
          <Fact name="Output">
            <Link to={groupAddress(step.job, step.run_id)}>Open run</Link>
          </Fact>
        </Allowed>
      )}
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

function OneRun({ job, run, stepName }: { job: string; run: PipelineRun; stepName: string | null }) {
  const { steps } = run;
  const levels = new Map<string, number>(); // Parents are listed before their children.
  for (const step of steps)
    levels.set(step.job, Math.max(-1, ...step.parents.map((name) => levels.get(name) ?? -1)) + 1);
  const chosen =
    steps.find((step) => step.job === stepName) ??
    steps.find((step) => step.outcome.endsWith('failed')) ??
    steps.find((step) => isUnsuccessful(step.outcome)) ??
    steps.find((step) => step.job === job);
  return (
    <section className="card">
      <header>
        <h2>
          {run.is_backfill ? 'Backfill' : 'Run'} of <Moment at={run.scheduled_at ?? run.started_at} />
        </h2>
        <StateBadge state={pipelineState(run)} />
        <span className="soft spring">
          <Took from={run.started_at} to={run.finished_at ?? undefined} />
          {run.expected_end && (
            <>
              {' '}
              · expected end <Moment at={run.expected_end} since={run.started_at} />
            </>
          )}
          {run.resumes > 0 &&
            ` · resumed ${countOf(run.resumes, 'time', 'times')}${run.resumed_by && `, last by ${run.resumed_by}`}`}
          {run.from_step && ` · from ${run.from_step}`}
          {run.cancelled_by && ` · canceled by ${run.cancelled_by}`}
          {run.omitted_steps > 0 && ` · ${countOf(run.omitted_steps, 'step is', 'steps are')} not shown`}
        </span>
        {run.can_cancel && <CancelRunButton job={job} run={run} />}
        {run.can_resume && <ResumeButton job={job} id={run.id} />}
      </header>
      {run.cause && <p className="soft run-cause">{run.cause}</p>}
      <Obstacles run={run} />
      <Changes run={run} />
      <GraphView
        label="Steps"
        focus={chosen?.job ?? ''}
        nodes={steps.map((step) => ({ name: step.job, level: levels.get(step.job)!, step }))}
        edges={steps.flatMap((step) => step.parents.map((from) => ({ from, to: step.job })))}
      >
        {({ name, step }, style) => (
          <Link
            key={name}
            to={pipelineAddress(job, run.id, name)}
            replace
            title={[name, step.text, step.cause].filter(Boolean).join(': ')}
            className={`state-${stepState(step)}`}
            aria-current={step === chosen || undefined}
            style={style}
          >
            <StateIcon state={stepState(step)} label={false} />
            <span className="two">
              <span>{name}</span>
              <small>
                {step.text}
                {step.changed && ` · ${step.changed}`}
                {step.started_at && (
                  <>
                    {' '}
                    · <Took from={step.started_at} to={step.finished_at ?? undefined} />
                  </>
                )}
              </small>
            </span>
          </Link>
        )}
      </GraphView>
      {chosen && <StepDetails step={chosen} />}
      {chosen && <StepActions job={job} id={run.id} step={chosen} />}
    </section>
  );
}

function Grid({ job, runs, chosen }: { job: string; runs: PipelineRun[]; chosen?: string }) {
  const zone = useZone();
  const now = useNow(30_000);
  const columns = runs.map((run) => ({
    ...run,
    time: formatTime(run.scheduled_at ?? run.started_at, zone),
    took: (run.finished_at ? Date.parse(run.finished_at) : now) - Date.parse(run.started_at),
    byName: new Map(run.steps.map((step) => [step.job, step])),
    className: run.id === chosen ? 'chosen' : undefined,
  }));
  const longest = Math.max(1, ...columns.map((column) => column.took));
  const names = [...new Set(runs.flatMap((run) => run.steps.map((step) => step.job)))];
  return (
    <section className="card">
      <header>
        <h2>Recent pipeline runs</h2>
        <span className="soft">Newest first</span>
      </header>
      <div className="scroll">
        <table className="run-grid" aria-label="Recent pipeline runs">
          <thead>
            <tr>
              <th scope="col">Duration, up to {formatDuration(longest)}</th>
              {columns.map(({ id, status, time, took, className }) => (
                <th key={id} scope="col" className={className}>
                  <Link to={pipelineAddress(job, id)} replace title={`${time}, ${formatDuration(took)}`}>
                    <span className="hidden">
                      {time}: {STATE_NAMES[status]}
                    </span>
                    <i className={`fill-${status}`} style={{ height: `${(100 * took) / longest}%` }} />
                  </Link>
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {names.map((name) => (
              <tr key={name}>
                <th scope="row">
                  <JobLink name={name} />
                </th>
                {columns.map(({ id, time, byName, className }) => {
                  const step = byName.get(name);
                  return (
                    <td key={id} className={className}>
                      {step && (
                        <Link
                          to={pipelineAddress(job, id, name)}
                          replace
                          tabIndex={-1}
                          title={`${time}: ${step.text}`}
                        >
                          <StateIcon state={stepState(step)} />
                        </Link>
                      )}
                    </td>
                  );
                })}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </section>
  );
}

export default function Pipeline({ job }: { job: string }) {
  const [parameters] = useSearchParams();
  const recent = usePipelineRuns(job);
  const one = usePipelineRun(job, parameters.get('id') || recent.data?.[0]?.id);
  const error = one.error ?? recent.error;
  return (
    <div className="stack">
      {error && (
        <p className="notice error" role="alert">
          Could not load the pipeline run: {error.message}
        </p>
      )}
      {recent.data?.length === 0 && <p className="empty soft">This pipeline has no recorded runs yet.</p>}
      {recent.data?.[0] && <UnstartedRoot latest={recent.data[0]} />}
      {one.data && <OneRun job={job} run={one.data} stepName={parameters.get('step')} />}
      {!!recent.data?.length && <Grid job={job} runs={recent.data} chosen={one.data?.id} />}
    </div>
  );
}
