// The progress of a job's backfill while it runs, and its result for a day afterwards.
import { useBackfill } from '../../api/queries';
import type { Job } from '../../api/types';
import { formatCount } from '../../lib/count';
import type { State } from '../../lib/status';
import { useActions } from '../../parts/actions';
import { Icon, StateIcon } from '../../parts/icon';
import { Moment } from '../../parts/time';
import { WriteButton } from '../../parts/write-button';

const DAY_MS = 86_400_000;
const TITLES = {
  running: 'Backfill in progress',
  completed: 'Backfill completed',
  cancelled: 'Backfill canceled',
};

export function BackfillProgress({ job, onlyRunning }: { job: Job; onlyRunning?: boolean }) {
  const actions = useActions();
  const backfill = useBackfill(job.name).data;
  if (!backfill) return null;
  const { status, total, succeeded, failed, running, waiting = 0, finished_at: end } = backfill;
  const isRunning = status === 'running';
  if (!isRunning && (onlyRunning || Date.now() - Date.parse(end ?? '') > DAY_MS)) return null;
  const parts: [State, number, string][] = [
    ['success', succeeded, 'succeeded'],
    ['failed', failed, 'failed'],
    ['running', running - waiting, 'running'],
    ['waiting', waiting, 'waiting for a slot'],
    ['new', total - succeeded - failed - running, isRunning ? 'pending' : 'not run'],
  ];
  const shown = parts.filter(([, count]) => count > 0);
  return (
    <section className="card backfill" aria-label="Backfill">
      <header>
        <h2>
          <StateIcon
            state={status !== 'completed' ? status : failed > 0 ? 'failed' : 'success'}
            label={false}
          />
          {TITLES[status]}
        </h2>
        <span className="soft spring">
          <Moment at={backfill.from} zone={job.timezone} /> to{' '}
          <Moment at={backfill.to} zone={job.timezone} since={backfill.from} />
          {backfill.started_by && `, started by ${backfill.started_by}`}
          {backfill.cancelled_by && `, canceled by ${backfill.cancelled_by}`}
        </span>
        {isRunning && (
          <WriteButton
            needs={['cancel', job.name]}
            className="danger-text"
            onClick={() => void actions.cancelBackfill(job.name)}
          >
            <Icon name="stop" size={14} />
            Cancel backfill …
          </WriteButton>
        )}
      </header>
      <div
        className="shares-line"
        role="progressbar"
        aria-label="Finished runs"
        aria-valuemax={total}
        aria-valuenow={succeeded + failed}
      >
        {shown.map(([state, count]) => (
          <i key={state} className={state === 'new' ? '' : `fill-${state}`} style={{ flexGrow: count }} />
        ))}
      </div>
      <p>
        {formatCount(succeeded + failed)} of {formatCount(total)} finished:{' '}
        {shown.map(([, count, word]) => `${formatCount(count)} ${word}`).join(', ')}.
        {backfill.waiting_for && ` Waiting for ${backfill.waiting_for}.`}
      </p>
      {isRunning &&
        backfill.warnings?.map((warning) => (
          <p key={warning} className="note">
            {warning}
          </p>
        ))}
    </section>
  );
}
