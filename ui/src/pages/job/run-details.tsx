// One execution: how it went, what it was given, what it wrote, and what can be done about it.
import { Link } from 'react-router';
import { usePipelineRun } from '../../api/history';
import type { Execution, Job, RunInputs } from '../../api/types';
import { runAddress } from '../../lib/addresses';
import { isInPipeline, isResumableAt } from '../../lib/pipeline';
import { executionState, isRunning } from '../../lib/status';
import { useIsGone } from '../../api/queries';
import { useActions, useCanCancel, useCancelled } from '../../parts/actions';
import { Fact } from '../../parts/fact';
import { Icon, StateBadge } from '../../parts/icon';
import { Output } from '../../parts/output';
import { ResumeButton } from '../../parts/resume-run';
import { askRun } from '../../parts/run-dialog';
import { Moment, Took, When } from '../../parts/time';
import { WriteButton } from '../../parts/write-button';

/** Why it ran: its due time, an earlier run, or somebody. */
function triggerOf(job: Job, { repeats, backfill, scheduled_at, root_group_id: root }: Execution) {
  if (repeats) return <Link to={runAddress(job.name, repeats)}>replay</Link>;
  if (backfill) return 'backfill';
  return scheduled_at ? 'schedule' : root ? 'parent job' : 'manual';
}

function Facts({ job, execution }: { job: Job; execution: Execution }) {
  const { exit_code: code, timed_out: isOver, cancelled_by: who } = execution;
  return (
    <dl>
      {execution.group_id && <Fact name="Run">{execution.group_id}</Fact>}
      {execution.scheduled_at && (
        <Fact name="Scheduled for">
          <Moment at={execution.scheduled_at} zone={job.timezone} />
        </Fact>
      )}
      <Fact name="Started">
        <Moment at={execution.started_at} zone={job.timezone} />
      </Fact>
      <Fact name="Duration">
        <Took from={execution.started_at} to={execution.finished_at} />
      </Fact>
      <Fact name="Node">{execution.node_name || 'none'}</Fact>
      <Fact name="Attempt">
        {execution.attempt} of {Math.max(execution.attempt, job.retries + 1)}
      </Fact>
      {execution.retry_at && (
        <Fact name="Next attempt">
          <When at={execution.retry_at} isDue />
        </Fact>
      )}
      <Fact name="Trigger">{triggerOf(job, execution)}</Fact>
      {execution.http_status && <Fact name="HTTP status">{execution.http_status}</Fact>}
      {isOver ? <Fact name="Ended by">timeout</Fact> : !!code && <Fact name="Exit code">{code}</Fact>}
      {who && <Fact name="Canceled by">{who}</Fact>}
    </dl>
  );
}

function Given({ env = {}, args = [], payload }: RunInputs) {
  const parts = [
    ...Object.entries(env).map(([name, value]) => `${name}=${value}`),
    ...args,
    ...(payload ? [`Payload: ${payload.length > 80 ? `${payload.slice(0, 80)} …` : payload}`] : []),
  ];
  return (
    <p className="tags">
      <span className="soft">Inputs</span>
      {parts.map((part, i) => (
        <code key={i}>{part}</code>
      ))}
    </p>
  );
}

function Again({ job, execution }: { job: Job; execution: Execution }) {
  const actions = useActions();
  const id = isInPipeline(job) ? (execution.root_group_id ?? execution.group_id) : '';
  const { data: run, isPlaceholderData } = usePipelineRun(job.name, id);
  return (
    <div className="row">
      {run && !isPlaceholderData && isResumableAt(run, job.name) && (
        <ResumeButton job={job.name} id={run.id} />
      )}
      <WriteButton
        needs={['run', job.name]}
        title="Run the current job definition with the same inputs, values and scheduled time"
        onClick={() => void actions.replay(job.name, execution.id)}
      >
        <Icon name="again" size={14} />
        Replay
      </WriteButton>
      {execution.inputs && (
        <WriteButton needs={['trigger', job.name]} onClick={() => askRun(job, execution.inputs)}>
          Edit and run …
        </WriteButton>
      )}
    </div>
  );
}

export function CancelButton({ job, execution }: { job: Job; execution: Execution }) {
  const actions = useActions();
  const isEnding = useCancelled().includes(execution.id) || !!execution.cancelled_by;
  return (
    useCanCancel() && (
      <WriteButton
        needs={['cancel', job.name]}
        className="danger-text"
        disabled={isEnding}
        onClick={() => void actions.cancel(job.name, execution.id)}
      >
        <Icon name="stop" size={14} />
        {isEnding ? 'Canceling …' : execution.retry_at ? 'Cancel retries' : 'Cancel'}
      </WriteButton>
    )
  );
}

export function RunDetails({ job, execution }: { job: Job; execution: Execution }) {
  const goesOn = isRunning(execution) || !!execution.retry_at;
  const isGone = useIsGone(execution.node_name);
  return (
    <section className="run" aria-label="Selected execution">
      <header>
        <StateBadge state={executionState(execution)} />
        <Facts job={job} execution={execution} />
        {goesOn ? (
          <CancelButton job={job} execution={execution} />
        ) : (
          <Again job={job} execution={execution} />
        )}
      </header>
      {execution.inputs && <Given {...execution.inputs} />}
      {isRunning(execution) && isGone && (
        <p className="note">
          Node {execution.node_name} is unreachable, so the state of this attempt is unknown. It will be
          recorded as lost unless the node reconnects in time.
        </p>
      )}
      {execution.lost && (
        <p className="note">
          The result of this attempt is unknown, usually because its node was unreachable for too long. The
          process may still be running.
        </p>
      )}
      <Output key={execution.id} job={job.name} execution={execution} />
    </section>
  );
}
