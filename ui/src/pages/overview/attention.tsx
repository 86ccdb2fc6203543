// The jobs that somebody should look at, with the last words of their runs.
import { useState } from 'react';
import { Link } from 'react-router-dom';
import { useExecutions } from '../../api/queries';
import type { Execution, Job } from '../../api/types';
import { runAddress } from '../../lib/addresses';
import { stripAnsi } from '../../lib/ansi';
import { formatCount } from '../../lib/count';
import type { describeLoss } from '../../lib/peers';
import { filterAddress, MISSED } from '../../lib/filter';
import { isRunning, jobState } from '../../lib/status';
import { isFailing, listTroubles } from '../../lib/troubles';
import { Icon, StateIcon } from '../../parts/icon';
import { jobAddress } from '../../parts/palette';
import { useStart } from '../../parts/run-dialog';
import { When } from '../../parts/time';
import { WriteButton } from '../../parts/write-button';

/** The last line that a run wrote says most often why it failed. */
function LastWords({ run }: { run?: Execution }) {
  const output = stripAnsi(run?.output ?? '').trimEnd();
  const line = run?.lost ? 'lost: the result is unknown' : output.slice(output.lastIndexOf('\n') + 1).trim();
  return line ? <code className="last-words">{line}</code> : null;
}

function Missed({ job }: { job: Job }) {
  return (
    <li>
      <StateIcon state="missed" />
      <div>
        <Link to={jobAddress(job.name, 'executions')} className="name">
          {job.displayname || job.name}
        </Link>
      </div>
      <span className="soft">
        was due <When at={job.last_missed} />
      </span>
    </li>
  );
}

function Trouble({ job, now }: { job: Job; now: number }) {
  const start = useStart();
  const last = useExecutions(job.name, 2, 400).data?.rows.find((run) => !isRunning(run));
  // A failing job shows its failure even if it is also late.
  const state = jobState(isFailing(job) ? { ...job, next: '' } : job, { now, last });
  return (
    <li>
      <StateIcon state={state} />
      <div>
        <Link
          to={state !== 'late' && last ? runAddress(job.name, last.id) : jobAddress(job.name, 'executions')}
          className="name"
        >
          {job.displayname || job.name}
        </Link>
        {state !== 'late' && <LastWords run={last} />}
      </div>
      <span className="soft">
        {state === 'late' ? (
          <>
            due <When at={job.next} />
          </>
        ) : (
          <When at={job.last_error} />
        )}
      </span>
      <WriteButton
        needs={['trigger', job.name]}
        className="small"
        aria-label={`Run ${job.name} again`}
        onClick={() => start(job)}
      >
        <Icon name="play" size={14} />
        Run
      </WriteButton>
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
  failing,
  late,
  missed,
  total,
  now,
}: {
  loss: ReturnType<typeof describeLoss>;
  failing?: Job[]; // Undefined until it is known.
  late?: Job[];
  missed?: { rows: Job[]; total: number };
  total: number;
  now: number;
}) {
  const { shown, hold } = useHeld(listTroubles(late ?? [], failing ?? []));
  const isCalm = shown.length === 0 && !loss && !missed?.total;
  return (
    <section className="card">
      <header>
        <h2>Needs attention</h2>
        {total > shown.length && (
          <Link to={filterAddress({ status: 'failed', disabled: 'false' })}>All {formatCount(total)}</Link>
        )}
      </header>
      {isCalm && !(late && failing && missed) ? (
        <p className="soft">Loading …</p>
      ) : isCalm ? (
        <p className="calm">
          <StateIcon state="success" label={false} />
          No jobs are failing or late, and none missed a run in the last 24 hours.
        </p>
      ) : (
        <ul className="troubles" onPointerEnter={() => hold(true)} onPointerLeave={() => hold(false)}>
          {loss && <Loss {...loss} />}
          {shown.map((job) => (
            <Trouble key={job.name} job={job} now={now} />
          ))}
          {missed?.rows
            .filter((job) => !shown.some((other) => other.name === job.name))
            .map((job) => (
              <Missed key={job.name} job={job} />
            ))}
          {missed && missed.total > missed.rows.length && (
            <li className="more">
              <Link to={filterAddress({ ...MISSED, disabled: 'false' })}>
                All {formatCount(missed.total)} that missed a run
              </Link>
            </li>
          )}
        </ul>
      )}
    </section>
  );
}
