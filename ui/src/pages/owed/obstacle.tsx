// The button that removes what keeps owed work from being finished.
import { Link } from 'react-router';
import { change, jobPath } from '../../api/client';
import type { OwedGroup } from '../../api/owed';
import { usePools } from '../../api/pools';
import { useBusy, useJob } from '../../api/queries';
import { groupAddress } from '../../lib/addresses';
import { isHidden } from '../../lib/pipeline';
import { useActions } from '../../parts/actions';
import { Allowed } from '../../parts/allowed';
import { ask } from '../../parts/overlay';
import { askResume } from '../../parts/resume-dialog';
import { WriteButton } from '../../parts/write-button';
import { PoolPauseButton } from '../pools/pause';

function Unblock({ name, action }: { name: string; action: 'Release' | 'Enable' }) {
  const actions = useActions();
  const job = useJob(name).data;
  if (!job) return null;
  const isHeld = action === 'Release';
  const reason = isHeld ? job.held_reason : job.disabled_reason;
  const text = `It is ${isHeld ? 'on hold' : 'disabled'}${reason ? `: ${reason}` : '.'}`;
  const unblock = async () => {
    if (await ask({ title: `${action} ${name}?`, text, action }))
      await (isHeld ? actions.release(job) : actions.setDisabled(name, false));
  };
  return (
    <WriteButton
      needs={['toggle', name]}
      className="small"
      aria-label={`${action} ${name}`}
      onClick={() => void unblock()}
    >
      {action} …
    </WriteButton>
  );
}

function Cancel({ job, paths }: { job: string; paths: string[] }) {
  const { confirmed } = useActions();
  const cancel = () =>
    confirmed(
      `Cancel the run of ${job}?`,
      'It keeps other times from starting. Work that it has already done is not undone.',
      'Cancel run',
      async () => void (await Promise.all(paths.map((path) => change('POST', `${path}/cancel`)))),
      'The run is being canceled.',
      'The run was not canceled:',
    );
  return (
    <WriteButton
      needs={['cancel', job]}
      className="small"
      aria-label={`Cancel run of ${job}`}
      onClick={() => void cancel()}
    >
      Cancel run …
    </WriteButton>
  );
}

/** Cancels only this run's executions, because canceling the job would also drop its queue. */
function CancelRun({ job, run }: { job: string; run: string }) {
  const paths = (useBusy().data?.rows ?? [])
    .filter((execution) => execution.job_name === job && execution.group_id === run)
    .map(({ id }) => jobPath(job, `/executions/${encodeURIComponent(id)}`));
  if (paths.length > 0) return <Cancel job={job} paths={paths} />;
  return (
    <Allowed to={['logs', job]}>
      <Link to={groupAddress(job, run)} className="button small">
        Open run
      </Link>
    </Allowed>
  );
}

function ResumePool({ name }: { name: string }) {
  const pool = usePools().data?.find((one) => one.name === name);
  return pool?.pause && <PoolPauseButton pool={pool} />;
}

export function ObstacleButton({ group: { action, target, target_run: run = '' } }: { group: OwedGroup }) {
  if (action === 'resume_scheduler')
    return (
      <WriteButton needs="POST /v1/scheduler/resume" className="small" onClick={askResume}>
        Resume scheduler …
      </WriteButton>
    );
  if (!target || isHidden(target)) return null;
  switch (action) {
    case 'release':
      return <Unblock name={target} action="Release" />;
    case 'enable':
      return <Unblock name={target} action="Enable" />;
    case 'cancel_run':
      return <CancelRun job={target} run={run} />;
    case 'resume_pool':
      return <ResumePool name={target} />;
    default:
      return null;
  }
}
