// Every due time with what became of it: "why did it not run?"
import { formatCount } from '../../lib/count';
import { useState } from 'react';
import { Link } from 'react-router-dom';
import { useQuery } from '@tanstack/react-query';
import { get, jobPath } from '../../api/client';
import { useExecutions, useLedger } from '../../api/queries';
import type { Job, LedgerRow } from '../../api/types';
import { explainRow } from '../../lib/reasons';
import { useZone } from '../../lib/preferences';
import { instantIn, localZone, withZone } from '../../lib/time';
import { StateIcon } from '../../parts/icon';
import { jobAddress } from '../../parts/palette';
import { Moment, When } from '../../parts/time';
import { runAddress } from './overview';

const PAGE = 100;

function Question({ job }: { job: Job }) {
  const [text, setText] = useState('');
  const zone = useZone(job.timezone);
  const at = text ? instantIn(zone, text) : null;
  const answer = useQuery({
    queryKey: ['ledger', job.name, 'explain', at],
    queryFn: ({ signal }) =>
      get<{ text: string }>(jobPath(job.name, `/explain?at=${encodeURIComponent(at!)}`), signal),
    enabled: at !== null,
  });
  return (
    <section className="card question">
      <label htmlFor="ledger-at">
        <strong>Explain what happened at</strong>
      </label>
      <input
        id="ledger-at"
        type="datetime-local"
        step="1"
        value={text}
        onChange={(event) => setText(event.target.value)}
      />
      <span className="soft">{zone || localZone()}</span>
      <p role="status">{answer.isError ? answer.error.message : withZone(answer.data?.text ?? '', zone)}</p>
    </section>
  );
}

function Row({ row, job, run }: { row: LedgerRow; job: Job; run?: string }) {
  const reason = explainRow(row);
  const other = row.blocked_by_job;
  const state =
    row.outcome === 'launched'
      ? 'success'
      : row.outcome === 'late' || row.outcome === 'pending'
        ? 'late'
        : row.outcome === 'missed'
          ? 'missed'
          : 'skipped';
  return (
    <li className={row.outcome}>
      <span className={row.outcome === 'launched' ? 'quiet-icon' : ''}>
        <StateIcon state={state} label={false} />
      </span>
      <div className="two">
        <span>
          <Moment at={row.scheduled_at} zone={job.timezone} />
          {row.count > 1 && (
            <>
              {' '}
              to <Moment at={row.until} zone={job.timezone} since={row.scheduled_at} />
            </>
          )}
        </span>
        <small>
          <When at={row.until} />
          {row.count > 1 && `, ${row.count_is_minimum ? 'at least ' : ''}${formatCount(row.count)} times`}
        </small>
      </div>
      <div className="two">
        <span>{reason.title}</span>
        <small>{reason.text}</small>
      </div>
      {other ? (
        <Link to={jobAddress(other, 'executions')}>Blocking run</Link>
      ) : run ? (
        <Link to={runAddress(job.name, run)}>{row.blocked_by ? 'Blocking run' : 'Output'}</Link>
      ) : (
        <span />
      )}
    </li>
  );
}

export function Ledger({ job }: { job: Job }) {
  const [end, setEnd] = useState(PAGE);
  const [onlyTrouble, setOnlyTrouble] = useState(false);
  const ledger = useLedger(job.name, end);
  const executions = useExecutions(job.name, 1_000).data?.rows ?? [];
  const runs = new Map(executions.map((execution) => [execution.group_id, execution.id]));
  const rows = (ledger.data?.rows ?? []).filter((row) => !onlyTrouble || row.outcome !== 'launched');
  return (
    <>
      <Question job={job} />
      <section className="card">
        <header>
          <h2>Scheduled times</h2>
          <label className="check">
            <input type="checkbox" checked={onlyTrouble} onChange={() => setOnlyTrouble(!onlyTrouble)} />
            Hide on-time launches
          </label>
        </header>
        {rows.length === 0 ? (
          <p className="calm">
            {ledger.isPending ? '…' : ledger.isError ? ledger.error.message : 'No scheduled times to show.'}
          </p>
        ) : (
          <ol className="ledger">
            {rows.map((row) => (
              <Row
                key={row.scheduled_at + row.group}
                row={row}
                job={job}
                run={runs.get(row.group ?? row.blocked_by ?? '')}
              />
            ))}
          </ol>
        )}
        {!!ledger.data && ledger.data.total > end && (
          <button type="button" className="small" onClick={() => setEnd(end + PAGE)}>
            Show more ({formatCount(ledger.data.total)} total)
          </button>
        )}
      </section>
    </>
  );
}
