// What the overview of a job shows first: a run in progress, and why the job needs attention.
import { Link } from 'react-router';
import { useWaiting } from '../../api/pools';
import { useBusy } from '../../api/queries';
import type { Job } from '../../api/types';
import { pipelineAddress, runAddress } from '../../lib/addresses';
import { formatCount } from '../../lib/count';
import { awaited } from '../../lib/reasons';
import { shortDuration } from '../../lib/time';
import { useActions } from '../../parts/actions';
import { Allowed } from '../../parts/allowed';
import { StateIcon } from '../../parts/icon';
import { Output } from '../../parts/output';
import { jobAddress } from '../../parts/palette';
import { Moment, Took, useNow, When } from '../../parts/time';
import { WaitingTimes } from './needs';
import { WriteButton } from '../../parts/write-button';
import { CancelButton } from './run-details';

const BRIEF_MS = 1_000; // A shorter run would only make the page jump.

/** Shows the oldest execution, so that the output does not change with each one that starts. */
export function RunningNow({ job }: { job: Job }) {
  const [execution, ...others] = useBusy().data?.rows.filter((one) => one.job_name === job.name) ?? [];
  const now = useNow();
  if (!execution || Math.abs(now - Date.parse(execution.started_at)) < BRIEF_MS) return null;
  return (
    <section className="card running-now" aria-label="Running now">
      <header>
        <h2>
          <StateIcon state="running" label={false} />
          <span className="number">
            Running for <Took from={execution.started_at} />
          </span>
        </h2>
        <span className="soft spring">
          on {execution.node_name}
          {execution.attempt > 1 && `, attempt ${execution.attempt}`}
          {execution.expected_end && (
            <>
              , expected end{' '}
              <Moment at={execution.expected_end} since={execution.started_at} zone={job.timezone} />
            </>
          )}
        </span>
        {others.length > 0 && (
          <Link to={jobAddress(job.name, 'executions')}>{formatCount(others.length)} more running</Link>
        )}
        <Allowed to={['logs', job.name]}>
          <Link to={runAddress(job.name, execution.id)}>Open run</Link>
        </Allowed>
        <CancelButton job={job} execution={execution} />
      </header>
      <Allowed to={['logs', job.name]}>
        <Output key={execution.id} job={job.name} execution={execution} />
      </Allowed>
    </section>
  );
}

/** Also covers manual and dependent runs, which have no ledger row. */
export function WaitingNow({ job }: { job: Job }) {
  const { rows: [oldest] = [], total = 0 } = useWaiting({ job: job.name }).data ?? {};
  const now = useNow();
  if (!oldest || Math.abs(now - Date.parse(oldest.waiting_since)) < BRIEF_MS) return null;
  return (
    <p className="notice warning">
      <span>
        <strong>
          A {oldest.attempt > 1 ? 'retry' : `${oldest.kind} run`} has waited{' '}
          <Took from={oldest.waiting_since} /> for {awaited(oldest)}.
        </strong>
        {total > 1 && ` ${formatCount(total - 1)} more waiting.`}
      </span>
      <Link to={`/pools?pool=${oldest.pool}`}>Waiting runs</Link>
    </p>
  );
}

export function Alerts({ job }: { job: Job }) {
  return (
    <>
      {job.disabled && job.disabled_reason && (
        <p className="notice error">
          <span>
            <strong>Disabled automatically:</strong> {job.disabled_reason}. It has no scheduled runs until you
            enable it.
          </span>
        </p>
      )}
      {job.failed_pipeline_run && (
        <p className="notice error">
          <span>
            <strong>The pipeline failed at {job.failed_pipeline_step}.</strong>
          </span>
          <Link to={pipelineAddress(job.name, job.failed_pipeline_run)}>Open the pipeline run</Link>
        </p>
      )}
      {!!job.waiting_times && <WaitingTimes job={job} />}
      {job.blocked_by && (
        <p className="notice warning">
          <span>
            <strong>Blocked by {job.blocked_by}.</strong> The pipeline stopped before it reached this job.
          </span>
          <Link to={pipelineAddress(job.name)}>Open the pipeline</Link>
        </p>
      )}
      {job.troubles?.includes('no_node') && (
        <p className="notice warning">
          <span>
            <strong>Waiting for a node.</strong> Start or undrain a node that can run this job, and the run
            starts automatically.
          </span>
        </p>
      )}
      {job.success_overdue && (
        <p className="notice warning">
          <span>
            <strong>No success within {shortDuration(job.expect_success_within ?? '')}.</strong> Last success:{' '}
            <When at={job.last_success} zone={job.timezone} empty="never" />.
          </span>
        </p>
      )}
    </>
  );
}

export function HoldNotice({ job }: { job: Job }) {
  const { release } = useActions();
  if (!job.held_since) return null;
  return (
    <p className="notice warning">
      <span>
        <strong>Held{job.held_by && ` by ${job.held_by}`}</strong> since{' '}
        <Moment at={job.held_since} zone={job.timezone} />
        {job.held_until && (
          <>
            {' '}
            until <Moment at={job.held_until} zone={job.timezone} />
          </>
        )}
        : {job.held_reason}
      </span>
      <WriteButton needs={['toggle', job.name]} className="small" onClick={() => void release(job)}>
        Release
      </WriteButton>
    </p>
  );
}
