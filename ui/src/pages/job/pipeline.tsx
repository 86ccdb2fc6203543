// A job's Pipeline tab: one pipeline run in detail and the recent ones as a grid, or the current dependencies.
import { Link, Navigate, useSearchParams } from 'react-router';
import { change } from '../../api/client';
import { pipelinePath, type PipelineRun, usePipelineRun, usePipelineRuns } from '../../api/history';
import { useLedger } from '../../api/queries';
import type { Job } from '../../api/types';
import { pipelineAddress } from '../../lib/addresses';
import { countOf } from '../../lib/count';
import { isHidden, isInPipeline, isUnsuccessful } from '../../lib/pipeline';
import { useZone } from '../../lib/preferences';
import { explainRow } from '../../lib/reasons';
import { parseRunId } from '../../lib/run-id';
import { pipelineState, STATE_NAMES } from '../../lib/status';
import { formatDuration, formatTime } from '../../lib/time';
import { useActions } from '../../parts/actions';
import { Icon, StateBadge, StateIcon } from '../../parts/icon';
import { jobAddress } from '../../parts/palette';
import { ResumeButton } from '../../parts/resume-run';
import { Moment, Took, useNow } from '../../parts/time';
import { WriteButton } from '../../parts/write-button';
import { Changes, Obstacles } from '../pipelines/run-notes';
import { Dependencies } from './dependencies';
import { JobLink } from './job-link';
import { StepGraph, stepState } from './step-graph';
import { StepPanel } from './step-panel';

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

function OneRun({ job, run, stepName }: { job: string; run: PipelineRun; stepName: string | null }) {
  const { steps } = run;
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
          <Took from={run.started_at} to={run.finished_at ?? undefined} /> · run {run.id}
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
      <div className="pipeline-run">
        <StepGraph job={job} run={run} chosen={chosen} />
        {chosen && <StepPanel job={job} id={run.id} step={chosen} />}
      </div>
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

/** The chosen run and step stay in the address. */
function ViewChoice({ showsDependencies }: { showsDependencies: boolean }) {
  const [parameters, setParameters] = useSearchParams();
  const choose = (isDependencies: boolean) => {
    const search = new URLSearchParams(parameters);
    if (isDependencies) search.set('show', 'dependencies');
    else search.delete('show');
    setParameters(search, { replace: true });
  };
  return (
    <div className="segments" role="group" aria-label="Show">
      <button type="button" aria-pressed={!showsDependencies} onClick={() => choose(false)}>
        Pipeline runs
      </button>
      <button type="button" aria-pressed={showsDependencies} onClick={() => choose(true)}>
        Current dependencies
      </button>
    </div>
  );
}

export default function Pipeline({ job }: { job: Job }) {
  const [parameters] = useSearchParams();
  const id = parameters.get('id') ?? '';
  const named = parseRunId(id);
  const recent = usePipelineRuns(job.name);
  const one = usePipelineRun(job.name, named ? '' : id || recent.data?.[0]?.id);
  if (named) return <Navigate to={pipelineAddress(named.job, named.run, named.job)} replace />;
  const hasRuns = !!id || !!recent.data?.length;
  const showsDependencies = parameters.get('show') === 'dependencies' || (!hasRuns && !recent.isPending);
  const error = (hasRuns || isInPipeline(job)) && (one.error ?? recent.error);
  return (
    <div className="stack">
      {error && (
        <p className="notice error" role="alert">
          Could not load the pipeline run: {error.message}
        </p>
      )}
      {hasRuns && <ViewChoice showsDependencies={showsDependencies} />}
      {isInPipeline(job) && recent.data?.length === 0 && (
        <p className="soft">This pipeline has no recorded runs yet.</p>
      )}
      {showsDependencies ? (
        <Dependencies job={job} />
      ) : (
        <>
          {recent.data?.[0] && <UnstartedRoot latest={recent.data[0]} />}
          {one.data && <OneRun job={job.name} run={one.data} stepName={parameters.get('step')} />}
          {!!recent.data?.length && <Grid job={job.name} runs={recent.data} chosen={one.data?.id} />}
        </>
      )}
    </div>
  );
}
