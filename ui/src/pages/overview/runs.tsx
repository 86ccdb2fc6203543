// What runs, what comes, what has been.
import { useState } from 'react';
import { Link } from 'react-router';
import { type Happening, useHappenings } from '../../api/live';
import { useOutlook } from '../../api/outlook';
import { useBusy, useReadiness, useStats } from '../../api/queries';
import type { Job } from '../../api/types';
import { useInView, useView } from '../../api/view';
import { runAddress, RUNNING_ADDRESS } from '../../lib/addresses';
import { formatCount } from '../../lib/count';
import { MINUTE } from '../../lib/load';
import { useZone } from '../../lib/preferences';
import { isMissed, mayHaveRun, reasonTitle } from '../../lib/reasons';
import type { State } from '../../lib/status';
import { formatClock, formatDay } from '../../lib/time';
import { Bars } from '../../parts/bars';
import { StateIcon } from '../../parts/icon';
import { jobAddress } from '../../parts/palette';
import { Took, When } from '../../parts/time';

const runCount = (value: number) => `${formatCount(value)} ${value === 1 ? 'run' : 'runs'}`;

export function Running() {
  const { data, error } = useBusy();
  const all = useInView(data?.rows);
  const rows = all?.slice(0, 5) ?? [];
  const isUnsure = useReadiness().data?.leader === '' || !!error || !!data?.missing;
  return (
    <section className="card">
      <header>
        <h2>Running now</h2>
        {!!all?.length && <Link to={RUNNING_ADDRESS}>All {formatCount(all.length)}</Link>}
      </header>
      {isUnsure && (
        <p className="note">The leader is unreachable, so this list may be incomplete or out of date.</p>
      )}
      {rows.length === 0 ? (
        !isUnsure && <p className="calm">{all ? 'No jobs are running.' : 'Loading …'}</p>
      ) : (
        <ul className="brief">
          {rows.map((run) => (
            <li key={`${run.job_name}${run.id}`}>
              <StateIcon state="running" />
              <Link to={runAddress(run.job_name, run.id)}>{run.job_name}</Link>
              <span className="soft">
                <Took from={run.started_at} />
                {run.expected_end && (
                  <>
                    , ends <When at={run.expected_end} isDue />
                  </>
                )}
              </span>
            </li>
          ))}
        </ul>
      )}
    </section>
  );
}

export function Coming({ due, isLed, isPaused }: { due: Job[]; isLed: boolean; isPaused: boolean }) {
  const zone = useZone();
  const outlook = useOutlook(useView(), 60).data;
  const next = due.slice(0, 5);
  const clock = (time: number) => formatClock(new Date(time), zone).slice(0, 5);
  const load = outlook?.load ?? [];
  const peak = load.indexOf(Math.max(...load));
  const total = Math.round(load.reduce((sum, value) => sum + value, 0));
  const isEstimate = !!outlook && outlook.sampled < outlook.total;
  if (!isLed || isPaused)
    return (
      <section className="card">
        <header>
          <h2>Next hour</h2>
        </header>
        <p className="calm">
          {isLed
            ? 'No scheduled runs start until the scheduler is resumed.'
            : 'No runs can start without a leader. See the Cluster page for what to do.'}
        </p>
      </section>
    );
  return (
    <section className="card">
      <header>
        <h2>Next hour</h2>
      </header>
      {outlook && (
        <Bars
          label="Upcoming runs by minute"
          summary={
            total === 0
              ? 'No runs are scheduled.'
              : `${isEstimate ? 'About ' : ''}${runCount(total)}, peak at ${clock(outlook.from + peak * MINUTE)}${isEstimate ? ` (estimated from ${formatCount(outlook.sampled)} jobs)` : ''}`
          }
          edges={[clock(outlook.from), clock(outlook.from + 60 * MINUTE)]}
          columns={load.map((value, i) => ({
            title: `${clock(outlook.from + i * MINUTE)}: ${runCount(Math.round(value))}`,
            parts: [{ value, kind: 'fill-accent' }],
          }))}
        />
      )}
      <ul className="brief">
        {next.map((job) => (
          <li key={job.name}>
            <Link to={jobAddress(job.name)}>{job.displayname || job.name}</Link>
            <span className="soft">
              <When at={job.next} isDue />
            </span>
          </li>
        ))}
      </ul>
    </section>
  );
}

export function History() {
  const [days, setDays] = useState(30);
  const stats = useStats(days).data ?? [];
  const sum = (key: 'success_count' | 'failed_count') => stats.reduce((total, day) => total + day[key], 0);
  const words = (good: number, bad: number) => `${formatCount(good)} successful, ${formatCount(bad)} failed`;
  return (
    <section className="card">
      <header>
        <h2>Executions by day</h2>
        <div className="segments" role="group" aria-label="Period">
          {[7, 30, 90, 365].map((period) => (
            <button key={period} type="button" aria-pressed={days === period} onClick={() => setDays(period)}>
              {period === 365 ? '1 year' : `${period} days`}
            </button>
          ))}
        </div>
      </header>
      <Bars
        label="Executions by day"
        summary={words(sum('success_count'), sum('failed_count'))}
        edges={stats.length > 0 ? [formatDay(stats[0]!.date), 'today'] : ['', '']}
        columns={stats.map((day) => ({
          title: `${formatDay(day.date)}: ${words(day.success_count, day.failed_count)}`,
          parts: [
            { value: day.success_count, kind: 'fill-success' },
            { value: day.failed_count, kind: 'fill-failed' },
          ],
        }))}
      />
    </section>
  );
}

function stateOf({ kind, status, success, http_status = 0, reason = '' }: Happening): State {
  if (kind === 'run_too_long') return 'late';
  if (reason === 'blocked') return reason;
  if (kind === 'run_skipped' && mayHaveRun(reason)) return 'uncertain';
  if (kind === 'run_skipped') return isMissed(reason) ? 'missed' : 'skipped';
  if (success && http_status >= 400) return 'doubtful';
  return status === 'cancelled' || status === 'lost' ? status : success ? 'success' : 'failed';
}

/** What ended, was skipped or lasts too long while this page is open; servers without events do not tell. */
export function JustNow() {
  const happenings = useInView(useHappenings()) ?? [];
  if (happenings.length === 0) return null;
  return (
    <section className="card">
      <header>
        <h2>Recent events</h2>
      </header>
      <ul className="brief">
        {happenings.map((one) => (
          <li key={one.key}>
            <StateIcon state={stateOf(one)} />
            <Link to={one.id ? runAddress(one.job_name, one.id) : jobAddress(one.job_name, 'executions')}>
              {one.job_name}
            </Link>
            <span className="soft">
              {one.kind === 'run_too_long' ? 'Running too long' : one.reason && reasonTitle(one.reason)}
            </span>
            <span className="soft">
              <When at={one.at} />
            </span>
          </li>
        ))}
      </ul>
    </section>
  );
}
