// The runs of the pipeline that a job belongs to: one as a graph, and the recent ones as a grid.
import { Link, useSearchParams } from 'react-router-dom';
import { change, post } from '../../api/client';
import {
  pipelinePath,
  type PipelineRun,
  type Step,
  usePipelineRun,
  usePipelineRuns,
} from '../../api/history';
import { groupAddress, pipelineAddress } from '../../lib/addresses';
import { countOf } from '../../lib/count';
import { useZone } from '../../lib/preferences';
import { resultState, STATE_NAMES } from '../../lib/status';
import { formatDuration, formatTime } from '../../lib/time';
import { messageOf, useActions } from '../../parts/actions';
import { Allowed } from '../../parts/allowed';
import { Fact } from '../../parts/fact';
import { Icon, StateBadge, StateIcon } from '../../parts/icon';
import { ask, tell } from '../../parts/overlay';
import { jobAddress } from '../../parts/palette';
import { ShortList } from '../../parts/short-list';
import { Moment, Took, useNow } from '../../parts/time';
import { WriteButton } from '../../parts/write-button';
import { GraphView } from './graph';

/** A job that the user may not read has a name such as "(hidden 1)". */
const JobLink = ({ name }: { name: string }) =>
  name.startsWith('(') ? name : <Link to={jobAddress(name)}>{name}</Link>;

function ResumeButton({ job, run }: { job: string; run: PipelineRun }) {
  const { attempt } = useActions();
  const path = `${pipelinePath(job, run.id)}/resume`;
  const failed = 'The pipeline run was not resumed:';
  const resume = async () => {
    const { steps } = await post<{ steps: string[] }>(path, { dry_run: true });
    const text = (
      <div className="stack">
        <p>These steps start again, followed by the steps that they blocked:</p>
        <ShortList items={steps} className="names mono" />
        <p className="soft">The scheduled time and the steps that succeeded are kept.</p>
      </div>
    );
    if (await ask({ title: 'Resume this pipeline run?', text, action: 'Resume' }))
      await attempt(() => change('POST', path), 'The pipeline run was resumed.', failed);
  };
  return (
    <WriteButton
      needs={['run', job]}
      onClick={() => void resume().catch((error) => tell(`${failed} ${messageOf(error)}`, true))}
    >
      <Icon name="again" size={16} />
      Resume from the failed step …
    </WriteButton>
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
      {step.started_at && (
        <Fact name="Started">
          <Moment at={step.started_at} />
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
        <Fact name="Values for its children">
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
    steps.find((step) => step.job === job);
  return (
    <section className="card">
      <header>
        <h2>
          {run.is_backfill ? 'Backfill' : 'Run'} of <Moment at={run.scheduled_at ?? run.started_at} />
        </h2>
        <StateBadge state={run.status} />
        <span className="soft spring">
          <Took from={run.started_at} to={run.finished_at ?? undefined} />
          {run.resumes > 0 &&
            ` · resumed ${countOf(run.resumes, 'time', 'times')}${run.resumed_by && `, last by ${run.resumed_by}`}`}
          {run.omitted_steps > 0 && ` · ${countOf(run.omitted_steps, 'step is', 'steps are')} not shown`}
        </span>
        {run.can_resume && <ResumeButton job={job} run={run} />}
      </header>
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
            title={`${name}: ${step.text}`}
            className={`state-${resultState(step.outcome)}`}
            aria-current={step === chosen || undefined}
            style={style}
          >
            <StateIcon state={resultState(step.outcome)} label={false} />
            <span className="two">
              <span>{name}</span>
              <small>
                {step.text}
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
                          <StateIcon state={resultState(step.outcome)} />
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
      {one.data && <OneRun job={job} run={one.data} stepName={parameters.get('step')} />}
      {!!recent.data?.length && <Grid job={job} runs={recent.data} chosen={one.data?.id} />}
    </div>
  );
}
