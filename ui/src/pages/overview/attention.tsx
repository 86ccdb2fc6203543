// The jobs that somebody should look at, with the last words of their runs.
import { useQueries, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { Link } from 'react-router-dom';
import { jobsPage, useExecutions, useJobCount } from '../../api/queries';
import type { Execution, Job } from '../../api/types';
import { useView } from '../../api/view';
import { pipelineAddress, runAddress } from '../../lib/addresses';
import { stripAnsi } from '../../lib/ansi';
import { formatCount } from '../../lib/count';
import type { describeLoss } from '../../lib/peers';
import { filterAddress, MISSED, searchOf } from '../../lib/filter';
import { isRunning, jobState, type State, STATE_NAMES } from '../../lib/status';
import { shortDuration } from '../../lib/time';
import { ATTENTION, listTroubles } from '../../lib/troubles';
import { Icon, StateIcon } from '../../parts/icon';
import { later } from '../../parts/later';
import { jobAddress } from '../../parts/palette';
import { ResumeButton, useStoppedRun } from '../../parts/resume-run';
import { useStart } from '../../parts/run-dialog';
import { When } from '../../parts/time';
import { WriteButton } from '../../parts/write-button';

const CatchUpDialog = later(() => import('../runs/catch-up'));

const ROWS = 8;

/** The jobs of the view that need attention. Each kind gets a share of the rows, so that a common one hides no other. */
export function useAttention() {
  const view = useView();
  const query = (attention: string, count: number) =>
    jobsPage(searchOf({ ...view, attention }, 'last_error', 'DESC'), 0, count);
  const any = useQuery(query('any', 0));
  const kinds = useQueries({
    queries: ATTENTION.map(([kind]) => query(kind, kind === 'held' ? 0 : ROWS)),
  }).map(({ data }) => data);
  const counts = Object.fromEntries(ATTENTION.map(([kind], i) => [kind, kinds[i]?.total ?? 0]));
  const share =
    (any.data?.total ?? 0) <= ROWS
      ? ROWS
      : Math.round(ROWS / kinds.filter((kind) => kind?.rows.length).length);
  return {
    counts,
    failing: counts.failing!,
    error: any.error,
    total: kinds.includes(undefined) ? undefined : any.data?.total,
    jobs: kinds.flatMap((kind) => kind?.rows.slice(0, share) ?? []),
  };
}

/** The last line that a run wrote says most often why it failed. */
function LastWords({ run }: { run?: Execution }) {
  const output = stripAnsi(run?.output ?? '').trimEnd();
  const line = run?.lost ? 'lost: the result is unknown' : output.slice(output.lastIndexOf('\n') + 1).trim();
  return line ? <code className="last-words">{line}</code> : null;
}

function Trouble({ job, now }: { job: Job; now: number }) {
  const start = useStart();
  const stopped = useStoppedRun(job);
  const last = useExecutions(job.name, 2, 400).data?.rows.find((run) => !isRunning(run));
  // A job shows its own problem even if it is also late or on hold.
  const own = jobState({ ...job, next: '', held_since: undefined }, { now, last });
  const state = own === 'success' || own === 'new' ? jobState(job, { now }) : own;
  const causes: Partial<Record<State, [string, string, string | null | undefined]>> = {
    late: ['Late', 'due', job.next],
    missed: ['Missed a run', 'was due', job.last_missed],
    incomplete: [`Pipeline failed at ${job.failed_pipeline_step}`, 'last run', job.last_success],
    blocked: [`Blocked by ${job.blocked_by}`, 'last success', job.last_success],
    endangered: ['Deadline at risk', 'last success', job.last_success],
    breached: ['Deadline missed', 'last success', job.last_success],
    overdue: [
      `No success within ${shortDuration(job.expect_success_within ?? '')}`,
      'last success',
      job.last_success,
    ],
  };
  const [cause, event, time] = causes[state] ?? ['', '', job.last_error];
  const isAboutPipeline = state === 'blocked' || state === 'incomplete';
  const runs = !cause && last ? runAddress(job.name, last.id) : jobAddress(job.name, 'executions');
  return (
    <li>
      <StateIcon state={state} />
      <div>
        <Link
          to={isAboutPipeline ? pipelineAddress(job.name, job.failed_pipeline_run ?? stopped) : runs}
          className="name"
        >
          {job.displayname || job.name}
        </Link>
        {job.disabled_reason && (
          <small className="failures">Disabled automatically: {job.disabled_reason}</small>
        )}
        {job.held_since && <small className="soft">On hold: {job.held_reason}</small>}
        {cause ? <small className="soft">{cause}</small> : <LastWords run={last} />}
      </div>
      <span className="soft">
        {event} <When at={time} empty="never" />
      </span>
      {stopped && <ResumeButton job={job.name} id={stopped} isSmall />}
      {!stopped && !isAboutPipeline && !job.held_since && state !== 'endangered' && state !== 'breached' && (
        <WriteButton
          needs={['trigger', job.name]}
          className="small"
          aria-label={`Run ${job.name} again`}
          onClick={() => start(job)}
        >
          <Icon name="play" size={14} />
          Run
        </WriteButton>
      )}
    </li>
  );
}

function Loss({ title, text }: NonNullable<ReturnType<typeof describeLoss>>) {
  return (
    <li>
      <StateIcon state="failed" />
      <div>
        <Link to="/cluster" className="name">
          {title}
        </Link>
        <small className="soft">{text}</small>
      </div>
    </li>
  );
}

/** Rows stay in their places while one points at them, or the next click would hit another job. */
function useHeld(latest: Job[]) {
  const [held, setHeld] = useState<Job[] | null>(null);
  return { shown: held ?? latest, hold: (isHeld: boolean) => setHeld(isHeld ? latest : null) };
}

export function Attention({
  loss,
  attention: { jobs, counts, total },
  late,
  now,
}: {
  loss: ReturnType<typeof describeLoss>;
  attention: ReturnType<typeof useAttention>;
  late?: Job[]; // Undefined until it is known.
  now: number;
}) {
  const { shown, hold } = useHeld(listTroubles(late ?? [], jobs));
  const isCalm = shown.length === 0 && !loss;
  const view = useView();
  const [isCatchingUp, setCatchingUp] = useState(false);
  const hasMissed = !!useJobCount(searchOf({ ...view, ...MISSED, disabled: 'false' }));
  return (
    <section className="card">
      <header>
        <h2 className="spring">Needs attention</h2>
        {!!total && <Link to={filterAddress({ attention: 'any' })}>All {formatCount(total)}</Link>}
        {hasMissed && (
          <WriteButton
            needs="POST /v1/jobs/:job/backfill"
            className="small"
            onClick={() => setCatchingUp(true)}
          >
            Catch up …
          </WriteButton>
        )}
      </header>
      {isCatchingUp && <CatchUpDialog filter={view} onClose={() => setCatchingUp(false)} />}
      <div className="chips kinds">
        {ATTENTION.filter(([kind]) => counts[kind]).map(([attention, state]) => (
          <Link key={attention} to={filterAddress({ attention })} className="button chip">
            <StateIcon state={state} label={false} />
            {STATE_NAMES[state]} <small>{formatCount(counts[attention]!)}</small>
          </Link>
        ))}
      </div>
      {isCalm && (!late || total === undefined) ? (
        <p className="soft">Loading …</p>
      ) : isCalm ? (
        <p className="calm">
          <StateIcon state="success" label={false} />
          No jobs are failing, blocked, overdue or late.
          {hasMissed && ' Some missed a run in the last 24 hours.'}
        </p>
      ) : (
        <ul className="troubles" onPointerEnter={() => hold(true)} onPointerLeave={() => hold(false)}>
          {loss && <Loss {...loss} />}
          {shown.map((job) => (
            <Trouble key={job.name} job={job} now={now} />
          ))}
        </ul>
      )}
    </section>
  );
}
