// How things are, at a glance: one sentence, then what needs somebody, then what goes on.
import { Link } from 'react-router-dom';
import { useHealth } from '../api/cluster';
import { useConnection } from '../api/live';
import { useDue } from '../api/outlook';
import { useActiveRegion, useJobCount, useJobs, useMembers, useReadiness } from '../api/queries';
import { formatCount } from '../lib/count';
import { type Filter, filterAddress, MISSED, searchOf } from '../lib/filter';
import { noLeaderTitle } from '../lib/leaderless';
import { describeLoss } from '../lib/peers';
import { isLate, type State, STATE_NAMES } from '../lib/status';
import { Allowed } from '../parts/allowed';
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
  return (
    <section className="shares" aria-label="Jobs by state">
      <div className="shares-line" aria-hidden="true">
        {SHARES.map(
          ({ state }, i) =>
            !!counts[i] && <i key={state} className={`fill-${state}`} style={{ flexGrow: counts[i] }} />,
        )}
      </div>
      <ul>
        {SHARES.map(({ state, filter }, i) => (
          <li key={state}>
            <Link to={filterAddress(filter)} className={counts[i] ? '' : 'none'}>
              <StateIcon state={state} label={false} />
              <strong>{counts[i] === undefined ? '–' : formatCount(counts[i])}</strong>
              <span>{STATE_NAMES[state]}</span>
            </Link>
          </li>
        ))}
      </ul>
    </section>
  );
}

function useHeadline(
  failing: number,
  late: number,
  total: number | undefined,
  loss: ReturnType<typeof describeLoss>,
  isPaused: boolean,
): { state: State; text: string } {
  const connection = useConnection();
  const ready = useReadiness().data;
  const issue = useHealth().data?.findings?.find((finding) => finding.severity !== 'warning');
  if (connection === 'lost') return { state: 'lost', text: 'The server is unreachable' };
  if (ready && !ready.leader) return { state: 'failed', text: noLeaderTitle(ready) };
  if (loss) return { state: 'failed', text: loss.title };
  if (isPaused) return { state: 'late', text: 'Scheduled runs are paused' };
  if (late > 0)
    return {
      state: 'late',
      text: late >= 12 ? 'Many jobs are late' : `${jobs(late)} ${late === 1 ? 'is' : 'are'} late`,
    };
  if (failing > 0)
    return { state: 'failed', text: `${jobs(failing)} ${failing === 1 ? 'is' : 'are'} failing` };
  if (issue) return { state: 'partial', text: issue.title };
  if (total === 0) return { state: 'new', text: 'No jobs yet' };
  return {
    state: total === undefined ? 'new' : 'success',
    text: total === undefined ? 'Loading …' : 'No jobs are failing or late',
  };
}

export function Overview() {
  const now = useNow();
  const counts = [
    useJobCount(searchOf(SHARES[0]!.filter)),
    useJobCount(searchOf(SHARES[1]!.filter)),
    useJobCount(searchOf(SHARES[2]!.filter)),
    useJobCount(searchOf(SHARES[3]!.filter)),
    useJobCount(searchOf(SHARES[4]!.filter)),
  ];
  const newest = '_sort=last_error&_order=DESC&disabled=false';
  const failed = useJobs(`status=failed&${newest}`, 0, 8).data?.rows;
  const partial = useJobs(`status=partially_failed&${newest}`, 0, 3).data?.rows;
  const missed = useJobs(searchOf({ ...MISSED, disabled: 'false' }, 'last_missed', 'DESC'), 0, 3).data;
  const dueSoon = useDue().data;
  // Without an answer nobody knows what has become of them; without a leader nothing comes.
  const isLost = useConnection() === 'lost';
  const isLed = useReadiness().data?.leader !== '';
  const isPaused = !!useHealth().data?.scheduler_paused;
  const due = (!isLost && !isPaused && dueSoon) || [];
  const late = due.filter((job) => isLate(job, now));
  const total = counts.includes(undefined) ? undefined : counts.reduce((sum, value) => sum! + value!, 0);
  const failing = (counts[1] ?? 0) + (counts[2] ?? 0);
  const loss = describeLoss(useMembers().data ?? [], useActiveRegion());
  const headline = useHeadline(failing, late.length, total, loss, isPaused);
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
          <Attention
            loss={loss}
            failing={failed && partial && [...failed, ...partial]}
            late={dueSoon && late}
            missed={missed}
            total={failing}
            now={now}
          />
          {total !== 0 && (
            <Allowed to="GET /v1/stats">
              <History />
            </Allowed>
          )}
          <JustNow />
        </div>
        <div className="stack">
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
