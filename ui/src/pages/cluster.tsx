// The servers and agents, what each holds, and what to do when too many are gone.
import { useState } from 'react';
import { Allowed } from '../parts/allowed';
import { Fact } from '../parts/fact';
import { isMissing } from '../api/client';
import { useHealth } from '../api/cluster';
import {
  useKeyring,
  useMembers,
  useMetrics,
  usePause,
  usePeers,
  useReadiness,
  useRecoveries,
  useRecoveryReport,
} from '../api/queries';
import { formatCount } from '../lib/count';
import { isFenced, noLeaderTitle } from '../lib/leaderless';
import { statusOf } from '../lib/peers';
import { formatDuration } from '../lib/time';
import { useActions } from '../parts/actions';
import { Download } from '../parts/download';
import { Icon, StateIcon } from '../parts/icon';
import { later } from '../parts/later';
import { NotificationTest } from '../parts/notification-test';
import { Moment, When } from '../parts/time';
import { WriteButton } from '../parts/write-button';
import { Fenced } from './cluster/fenced';
import { RestoreButton, VerifyButton } from './cluster/files';
import { Health, Scheduler } from './cluster/health';
import { LeaveButton } from './cluster/leave';
import { Members } from './cluster/members';
import { RecoveryGuide } from './cluster/recovery-guide';

const Drills = later(() => import('./cluster/drills'));
const JoinTokens = later(() => import('./cluster/join-tokens'));
const RecoveryDialog = later(() => import('./cluster/recovery-dialog'));
const Regions = later(() => import('./cluster/regions'));
const Restorable = later(() => import('./cluster/restorable'));

/** What this server knows of the log: how far behind it is, and what it would bring into a recovery. */
function Data() {
  const { data: report, error } = useRecoveryReport();
  const metrics = useMetrics().data;
  const leader = useReadiness().data?.leader;
  const last = metrics?.sum('dkron_raft_last_index');
  const applied = metrics?.sum('dkron_raft_applied_index');
  const lag = metrics?.quantile('dkron_schedule_lag_seconds', 0.99);
  return (
    <section className="card">
      <header>
        <h2>Data on {report?.node ?? 'this server'}</h2>
      </header>
      {!report && !error && <p className="calm">Loading …</p>}
      {error && !report && (
        <p className="calm">
          {isMissing(error) ? 'This server does not provide a recovery report.' : error.message}
        </p>
      )}
      {report && (
        <>
          <p className="with-icon">
            <StateIcon state={report.usable ? 'success' : 'failed'} label={false} />
            {report.verdict.charAt(0).toUpperCase() + report.verdict.slice(1)}
          </p>
          <dl className="facts narrow">
            <Fact name="Last entry">
              {formatCount(report.last_index)}, term {formatCount(report.last_term)}
            </Fact>
            <Fact name="Known committed">{formatCount(report.certain_index)}</Fact>
            {/* Without a leader nobody knows what is committed, and little is applied. */}
            {leader && last !== undefined && applied !== undefined && (
              <Fact name="Unapplied entries">{formatCount(last - applied)}</Fact>
            )}
            {lag !== undefined && (
              <Fact name="Start delay">
                {lag === Infinity ? 'over 60 s' : `under ${formatDuration(lag * 1000)}`} (99th percentile)
              </Fact>
            )}
            <Fact name="Voters">
              {report.servers
                .filter((server) => server.voter)
                .map((server) => server.id)
                .join(', ')}
            </Fact>
          </dl>
        </>
      )}
    </section>
  );
}

function Backup() {
  const metrics = useMetrics().data;
  const age = metrics?.sum('dkron_snapshot_age_seconds');
  const isStale = useReadiness().data?.leader === '';
  return (
    <section className="card">
      <header>
        <h2>Backup</h2>
      </header>
      <p>
        A snapshot contains all jobs, executions and ledgers. To restore one, run{' '}
        <code>dkron snapshot restore</code>.
      </p>
      {age !== undefined && (
        <p className="soft">
          {age >= 0 ? (
            `The latest automatic snapshot on this server is ${formatDuration(age * 1000)} old.`
          ) : (
            <>
              This server has no automatic snapshots. The leader saves them if <code>snapshot-interval</code>{' '}
              is set.
            </>
          )}
        </p>
      )}
      {isStale && (
        <p className="note">Without a leader, the snapshot has this server’s data, which may be stale.</p>
      )}
      <div className="row">
        <Allowed to="GET /v1/snapshot">
          <Download
            className="button"
            path={`v1/snapshot${isStale ? '?stale=true' : ''}`}
            name="dkron.snapshot"
          >
            <Icon name="download" size={16} />
            Download snapshot
          </Download>
        </Allowed>
        <Allowed to="POST /v1/snapshot/verify">
          <VerifyButton />
        </Allowed>
        <RestoreButton />
      </div>
    </section>
  );
}

function Keyring() {
  const { data, error, isPending } = useKeyring();
  return (
    <section className="card">
      <header>
        <h2>Gossip encryption</h2>
      </header>
      {error && <p className="calm">{error.message.charAt(0).toUpperCase() + error.message.slice(1)}.</p>}
      {isPending && <p className="calm">Querying all nodes …</p>}
      {data && (
        <ul className="brief">
          {Object.entries(data.keys).map(([key, nodes]) => (
            <li key={key}>
              <code>{key}</code>
              <span>
                {data.primary_keys[key] ? 'in use' : 'installed'} on {nodes} of {data.members}{' '}
                {data.members === 1 ? 'node' : 'nodes'}
              </span>
            </li>
          ))}
        </ul>
      )}
      {data && (
        <p className="soft">
          Each key is identified by the start of its SHA-256 hash. To change the keys, run{' '}
          <code>dkron rotate gossip-key</code>, or <code>dkron keys</code> on a server without managed
          credentials.
        </p>
      )}
    </section>
  );
}

function Maintenance() {
  const paused = usePause().data?.paused ?? false;
  const actions = useActions();
  return (
    <section className="card">
      <header>
        <h2>Maintenance</h2>
      </header>
      <p>
        {paused
          ? 'In read-only mode, jobs keep running, but you cannot create or edit them.'
          : 'Read-only mode prevents jobs from being created or edited. Jobs keep running on schedule.'}
      </p>
      <div className="row">
        <WriteButton
          needs={paused ? 'POST /v1/unpause' : 'POST /v1/pause'}
          className={paused ? 'primary' : ''}
          onClick={() => void actions.setPaused(!paused)}
        >
          Turn {paused ? 'off' : 'on'} read-only mode
        </WriteButton>
        <LeaveButton />
      </div>
    </section>
  );
}

function Recoveries() {
  const list = useRecoveries().data ?? [];
  if (list.length === 0) return null;
  return (
    <section className="card">
      <header>
        <h2>Recoveries</h2>
      </header>
      <ul className="events">
        {list.map((recovery) => (
          <li key={recovery.at}>
            <strong>
              <Moment at={recovery.at} />
            </strong>{' '}
            <span className="soft">
              <When at={recovery.at} />
            </span>
            <p>{recovery.text}</p>
          </li>
        ))}
      </ul>
    </section>
  );
}

export default function ClusterPage() {
  const [isRecovering, setRecovering] = useState(false);
  const ready = useReadiness().data;
  const health = useHealth().data;
  const members = useMembers().data ?? [];
  const peers = usePeers().data;
  const servers = members.filter(
    (member) => member.Tags.server === 'true' && statusOf(member, peers) !== 'left',
  );
  const stopped = servers.filter((member) => statusOf(member, peers) === 'stopped').length;
  const alive = servers.filter((member) => member.statusText === 'alive').length;
  return (
    <div className="page">
      <header className="page-head">
        <h1>Cluster</h1>
        <span className="soft">
          {ready &&
            (ready.leader ? (
              <>
                {ready.leader} is the leader, {alive} of {servers.length}{' '}
                {servers.length === 1 ? 'server' : 'servers'} alive{stopped > 0 && `, ${stopped} stopped`}
              </>
            ) : (
              `${noLeaderTitle(ready)}. See below for what to do.`
            ))}
        </span>
      </header>
      <div className="stack">
        {ready && !ready.leader && !isFenced(ready) && (
          <RecoveryGuide ready={ready} onRecover={() => setRecovering(true)} />
        )}
        <Fenced onUndo={() => setRecovering(true)} />
        {ready?.leader && <Health />}
        {health?.federation && <Regions federation={health.federation} />}
        <Members />
        <Allowed to="GET /v1/join-tokens">
          <JoinTokens />
        </Allowed>
        <div className="cards">
          <Allowed to="POST /v1/scheduler/pause">
            <Scheduler />
          </Allowed>
          <Allowed to="POST /v1/pause">
            <Maintenance />
          </Allowed>
          <Allowed to="POST /v1/restore">
            <Backup />
          </Allowed>
          {health?.backup && <Restorable backup={health.backup} />}
          {health && <Drills health={health} />}
          <Allowed to="GET /v1/recovery/report">
            <Data />
          </Allowed>
          <Allowed to="GET /v1/agent/keyring">
            <Keyring />
          </Allowed>
          <Allowed to="POST /v1/notifications/test">
            <section className="card">
              <header>
                <h2>Notifications</h2>
              </header>
              <NotificationTest />
            </section>
          </Allowed>
        </div>
        <Recoveries />
      </div>
      {isRecovering && <RecoveryDialog onClose={() => setRecovering(false)} />}
    </div>
  );
}
