// How things are, at a glance: one sentence, then what needs somebody, then what goes on.
import { useQueries } from '@tanstack/react-query';
import { Link } from 'react-router';
import { useAttention } from '../api/attention';
import { useHealth } from '../api/cluster';
import { useConnection } from '../api/live';
import { useDue } from '../api/outlook';
import { jobsPage, useJobCount, useReadiness } from '../api/queries';
import { useView, useViewText } from '../api/view';
import { countOf, formatCount } from '../lib/count';
import { type Filter, filterAddress, searchOf } from '../lib/filter';
import { noLeaderTitle } from '../lib/leaderless';
import { isLate, type State, STATE_NAMES } from '../lib/status';
import { entryState } from '../lib/troubles';
import { Allowed } from '../parts/allowed';
import { UrgentDeadlines } from '../parts/deadlines';
import { FirstJob } from '../parts/first-job';
import { StateIcon } from '../parts/icon';
import { jobAddress } from '../parts/palette';
import { useNow, When } from '../parts/time';
import { Attention } from './overview/attention';
import { Nodes } from './overview/nodes';
import { Coming, History, JustNow, Running } from './overview/runs';

const jobs = (value: number) => `${formatCount(value)} ${value === 1 ? 'job' : 'jobs'}`;

const SHARES: { state: State; filter: Filter }[] = [
  { state: 'success', filter: { status: 'success', disabled: 'false' } },
  { state: 'failed', filter: { status: 'failed', disabled: 'false' } },
  { state: 'partial', filter: { status: 'partially_failed', disabled: 'false' } },
  { state: 'new', filter: { status: 'untriggered', disabled: 'false' } },
  { state: 'disabled', filter: { disabled: 'true' } },
];

/** All jobs as one line, divided by how they are. */
function Shares({ counts }: { counts: (number | undefined)[] }) {
  // A blocked, overdue or missed job is not green, although its last run succeeded.
  const doubtful = useJobCount(searchOf({ ...useView(), ...SHARES[0]!.filter, attention: 'any' })) ?? 0;
  const parts = SHARES.map(({ state }, i) => ({ state, count: (counts[i] ?? 0) - (i === 0 ? doubtful : 0) }));
  parts.splice(1, 0, { state: 'late', count: doubtful });
  return (
    <section className="shares" aria-label="Jobs by last result">
      <div className="shares-line" aria-hidden="true">
        {parts.map(
          ({ state, count }) =>
            count > 0 && <i key={state} className={`fill-${state}`} style={{ flexGrow: count }} />,
        )}
      </div>
      <ul>
        {SHARES.map(({ state, filter }, i) => (
          <li key={state}>
            <Link to={filterAddress(filter)} className={counts[i] ? '' : 'none'}>
              <StateIcon state={state} label={false} />
              <strong>{counts[i] === undefined ? '–' : formatCount(counts[i])}</strong>
              <span>
                {STATE_NAMES[state]}
                {i === 0 && doubtful > 0 && ` (${countOf(doubtful, 'needs', 'need')} attention)`}
              </span>
            </Link>
          </li>
        ))}
      </ul>
    </section>
  );
}

function useHeadline(
  { data, error }: ReturnType<typeof useAttention>,
  total: number | undefined,
): { state: State; text: string } {
  const connection = useConnection();
  const ready = useReadiness().data;
  const isNarrowed = !!useViewText();
  if (connection === 'lost') return { state: 'lost', text: 'The server is unreachable' };
  if (ready && !ready.leader) return { state: 'failed', text: noLeaderTitle(ready) };
  if (error) return { state: 'unknown', text: 'The jobs could not be loaded' };
  const worst = data?.entries.find((entry) => !entry.advice);
  if (data?.owed?.times || data?.owed?.has_hidden_root) return { state: 'owed', text: data.headline };
  if (data && worst) return { state: entryState(worst), text: data.headline };
  if (!data || total === undefined) return { state: 'new', text: 'Loading …' };
  if (total > 0) return { state: 'success', text: data.headline };
  return isNarrowed
    ? { state: 'unknown', text: 'No jobs match this view' }
    : { state: 'new', text: 'No jobs yet' };
}

export function Overview() {
  const now = useNow();
  const view = useView();
  const counts = useQueries({
    queries: SHARES.map(({ filter }) => jobsPage(searchOf({ ...view, ...filter }), 0, 0)),
  }).map(({ data }) => data?.total);
  const attention = useAttention();
  const dueSoon = useDue(view).data;
  // Without an answer nobody knows what has become of them; without a leader nothing comes.
  const isLost = useConnection() === 'lost';
  const isLed = useReadiness().data?.leader !== '';
  const isPaused = !!useHealth().data?.scheduler_paused;
  const due = (!isLost && !isPaused && dueSoon) || [];
  const total = counts.includes(undefined) ? undefined : counts.reduce((sum, value) => sum! + value!, 0);
  const headline = useHeadline(attention, total);
  const next = due.find((job) => !isLate(job, now));
  return (
    <div className="page overview">
      <header className={`headline state-${headline.state}`}>
        <StateIcon state={headline.state} label={false} />
        <div>
          <h1>{headline.text}</h1>
          <p>
            {total !== undefined && total > 0 && `${jobs(total)}. `}
            {!isLed && !isLost && (
              <Allowed to="GET /v1/members">
                <Link to="/cluster">See what to do</Link>
              </Allowed>
            )}
            {next && isLed && (
              <>
                Next: <Link to={jobAddress(next.name)}>{next.displayname || next.name}</Link>{' '}
                <When at={next.next} isDue />.
              </>
            )}
          </p>
        </div>
      </header>
      {total === 0 && headline.state === 'new' ? (
        <section className="card welcome">
          <FirstJob />
        </section>
      ) : (
        <Shares counts={counts} />
      )}
      <div className="columns">
        <div className="stack">
          <Attention list={attention.error ? undefined : attention.data} hasFailed={!!attention.error} />
          {total !== 0 && Object.keys(view).length === 0 && (
            <Allowed to="GET /v1/stats">
              <History />
            </Allowed>
          )}
          <JustNow />
        </div>
        <div className="stack">
          <Allowed to="GET /v1/deadlines">
            <UrgentDeadlines />
          </Allowed>
          <Running />
          <Coming due={due.filter((job) => !isLate(job, now))} isLed={isLed} isPaused={isPaused} />
          <Allowed to="GET /v1/members">
            <Nodes />
          </Allowed>
        </div>
      </div>
    </div>
  );
}
