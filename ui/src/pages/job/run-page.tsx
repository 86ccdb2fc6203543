// One run: its attempts on each node, and the output of the chosen one.
import { Link, Navigate, useSearchParams } from 'react-router';
import { useWaiting } from '../../api/pools';
import { useExecutions } from '../../api/queries';
import type { Execution, Job } from '../../api/types';
import { groupAddress, runAddress } from '../../lib/addresses';
import { awaited } from '../../lib/reasons';
import { parseRunId } from '../../lib/run-id';
import { executionState, groupRuns, mainExecution, type Run, STATE_NAMES } from '../../lib/status';
import { useStarted } from '../../parts/actions';
import { Icon, StateIcon } from '../../parts/icon';
import { jobAddress } from '../../parts/palette';
import { Took } from '../../parts/time';
import { RunDetails } from './run-details';

function Attempts({ job, run, chosen }: { job: Job; run: Run; chosen: Execution }) {
  return (
    <nav aria-label="Attempts" className="attempts">
      {run.executions.map((execution, i) => (
        <Link
          key={i}
          to={runAddress(job.name, execution.id)}
          replace
          aria-current={execution === chosen ? 'true' : undefined}
        >
          <StateIcon state={executionState(execution)} label={false} />
          <span className="two">
            <span>{execution.node_name || 'No node'}</span>
            <small>
              Attempt {execution.attempt} · {STATE_NAMES[executionState(execution)]}
            </small>
          </span>
          <small className="number">
            <Took from={execution.started_at} to={execution.finished_at} />
          </small>
        </Link>
      ))}
    </nav>
  );
}

export function RunPage({ job }: { job: Job }) {
  const [parameters] = useSearchParams();
  const id = parameters.get('run'); // An execution, a run, or "latest".
  const group = parameters.get('group') ?? id;
  const isStarting = useStarted().includes(group ?? '');
  const { data, error, isFetching, isStale } = useExecutions(job.name, 1_000);
  const waiting = useWaiting({ job: job.name }).data?.rows.find((one) => one.group_id === group);
  const runs = groupRuns(data?.rows ?? []);
  const named = parseRunId(group);
  if (named) return <Navigate to={groupAddress(named.job, named.run)} replace />;
  // A run that starts later does not replace the one that is being read.
  if (id === 'latest' && runs[0] && !(isFetching && isStale))
    return <Navigate to={groupAddress(job.name, runs[0].group)} replace />;
  const index = runs.findIndex((run) => run.group === group || run.executions.some((one) => one.id === id));
  const run = runs[index];
  const chosen = run && (run.executions.find((one) => one.id === id) ?? mainExecution(run));
  const neighbor = (other: Run | undefined, text: string) =>
    run && other ? (
      <Link to={groupAddress(job.name, other.group)} replace>
        {text}
      </Link>
    ) : null;
  const whyNone = () => {
    if (error) return error.message;
    if (waiting) return `This run is waiting for ${awaited(waiting)}.`;
    if (isStarting) return 'Waiting for the run to start …';
    if (isFetching) return '';
    return id === 'latest'
      ? 'This job has not run yet.'
      : 'This run is no longer kept, or has not started yet.';
  };
  return (
    <>
      <div className="run-links">
        <Link to={jobAddress(job.name, 'executions')}>
          <Icon name="left" size={14} />
          All runs
        </Link>
        <span className="spring" />
        {neighbor(runs[index - 1], 'Newer run')}
        {neighbor(runs[index + 1], 'Older run')}
      </div>
      {run && chosen ? (
        <div className="runs">
          {run.executions.length > 1 && <Attempts job={job} run={run} chosen={chosen} />}
          <RunDetails job={job} execution={chosen} />
        </div>
      ) : (
        <p className="empty soft" role="status">
          {whyNone()}
        </p>
      )}
    </>
  );
}
