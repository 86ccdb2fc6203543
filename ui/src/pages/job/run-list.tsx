// Every scheduled time and every other run of a job, each with its result or the reason why it did not run.
import { useState } from 'react';
import { useQuery } from '@tanstack/react-query';
import { get, jobPath } from '../../api/client';
import { useMayOnJob } from '../../api/permissions';
import { useExecutions, useLedger } from '../../api/queries';
import type { Job, LedgerRow } from '../../api/types';
import { schedulesOf } from '../../lib/draft';
import { useZone } from '../../lib/preferences';
import { hadNoRun, hasNode, isProblem, joinRuns } from '../../lib/run-list';
import { durationScale } from '../../lib/scale';
import { groupRuns, runDuration } from '../../lib/status';
import { formatDuration, instantIn, localZone, withZone } from '../../lib/time';
import { later } from '../../parts/later';
import { useNow } from '../../parts/time';
import { WriteButton } from '../../parts/write-button';
import { BackfillProgress } from './backfill-progress';
import { WaitingNow } from './now';
import { RunRow } from './run-row';

const BackfillDialog = later(() => import('./backfill-dialog'));
const PAGE = 50;

function Question({ job }: { job: Job }) {
  const [text, setText] = useState('');
  const zone = useZone(job.timezone);
  const at = /^\d{4}-/.test(text) ? instantIn(zone, text) : null;
  const answer = useQuery({
    queryKey: ['ledger', job.name, 'explain', at],
    queryFn: ({ signal }) =>
      get<{ text: string }>(jobPath(job.name, `/explain?at=${encodeURIComponent(at!)}`), signal),
    enabled: at !== null,
  });
  return (
    <>
      <label className="question">
        Explain what happened at
        <input
          type="datetime-local"
          step="1"
          value={text}
          onChange={(event) => setText(event.target.value)}
        />
        {zone || localZone()}
      </label>
      <p role="status" className="answer">
        {answer.isError ? answer.error.message : withZone(answer.data?.text ?? '', zone)}
      </p>
    </>
  );
}

export function RunList({ job }: { job: Job }) {
  const [end, setEnd] = useState(PAGE);
  const [onlyProblems, setOnlyProblems] = useState(false);
  const [backfill, setBackfill] = useState<{ row?: LedgerRow }>();
  const ledger = useLedger(job.name, end);
  const executions = useExecutions(job.name, 1_000, 0, useMayOnJob(job.name)('logs'));
  const all = joinRuns(ledger.data?.rows ?? [], groupRuns(executions.data?.rows ?? []));
  const isLoading = ledger.isPending || executions.isLoading;
  const entries = isLoading ? [] : all.slice(0, end).filter((entry) => !onlyProblems || isProblem(entry));
  const hasMore = all.length > end || (ledger.data?.total ?? 0) > end;
  const now = useNow(entries.some(({ state }) => state === 'running') ? 1_000 : 3_600_000);
  const ends = entries.map(({ run, origin }) =>
    run && hasNode(run) ? run.started + runDuration(run, now) - origin : 0,
  );
  const scale = durationScale(Math.max(10, ...ends), 4);
  const canBackfill = schedulesOf(job).some((schedule) => schedule !== '@manually');
  const error = ledger.error ?? executions.error;
  return (
    <div className="stack">
      <WaitingNow job={job} />
      <BackfillProgress job={job} />
      <section className="card">
        <header className="run-tools">
          <h2 className="hidden">Runs and scheduled times</h2>
          <div className="segments" role="group" aria-label="Show">
            {[false, true].map((isOn) => (
              <button
                key={String(isOn)}
                type="button"
                aria-pressed={onlyProblems === isOn}
                onClick={() => setOnlyProblems(isOn)}
              >
                {isOn ? 'Problems' : 'All'}
              </button>
            ))}
          </div>
          <Question job={job} />
          {canBackfill && (
            <WriteButton needs={['run', job.name]} onClick={() => setBackfill({})}>
              Backfill a range …
            </WriteButton>
          )}
        </header>
        {error && <p className="note error">{error.message}</p>}
        {entries.length === 0 ? (
          <p className="calm">
            {isLoading || error
              ? ''
              : all.length > 0
                ? `No problems among the last ${Math.min(end, all.length)}.`
                : 'This job has not run yet.'}
          </p>
        ) : (
          <>
            <div className="ledger-head" aria-hidden="true">
              <span>Time</span>
              <span>Result</span>
              <div title="Time since the run was due">
                {ends.some(Boolean) &&
                  scale.ticks.map((tick) => (
                    <span key={tick} style={{ left: `${(100 * tick) / scale.top}%` }}>
                      {tick === 0 ? 'Due' : `+${formatDuration(tick)}`}
                    </span>
                  ))}
              </div>
              <span>Duration</span>
            </div>
            <ol className="ledger" aria-label="Runs">
              {entries.map((entry) => (
                <RunRow
                  key={entry.key}
                  job={job}
                  entry={entry}
                  scale={scale}
                  now={now}
                  onBackfill={
                    canBackfill && hadNoRun(entry) ? () => setBackfill({ row: entry.row }) : undefined
                  }
                />
              ))}
            </ol>
          </>
        )}
        {hasMore && (
          <button type="button" className="small" onClick={() => setEnd(end + PAGE)}>
            Show older
          </button>
        )}
      </section>
      {backfill && <BackfillDialog job={job} row={backfill.row} onClose={() => setBackfill(undefined)} />}
    </div>
  );
}
