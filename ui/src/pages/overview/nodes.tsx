// The cluster in a few figures.
import { Fact } from '../../parts/fact';
import { StateIcon } from '../../parts/icon';
import { Link } from 'react-router';
import { useHealth } from '../../api/cluster';
import { useJobCount, useMembers, useMetrics, usePeers, useReadiness } from '../../api/queries';
import { useView } from '../../api/view';
import { formatCount } from '../../lib/count';
import { MISSED, searchOf } from '../../lib/filter';
import { statusOf } from '../../lib/peers';
import { formatDuration } from '../../lib/time';

export function Nodes() {
  const members = useMembers().data ?? [];
  const leader = useReadiness().data?.leader;
  const peers = usePeers().data;
  const present = members.filter((member) => statusOf(member, peers) !== 'left');
  const servers = present.filter((member) => member.Tags.server === 'true');
  const alive = (list: typeof members) => list.filter((member) => member.statusText === 'alive').length;
  const health = useHealth().data;
  const faultOf = (node: string) =>
    health?.findings?.find((finding) => finding.node === node && finding.severity !== 'warning');
  const metrics = useMetrics().data;
  const lag = metrics?.quantile('dkron_schedule_lag_seconds', 0.99);
  const missed = useJobCount(searchOf({ ...useView(), ...MISSED, disabled: 'false' }));
  return (
    <section className="card">
      <header>
        <h2>
          {health && health.status !== 'healthy' && <StateIcon state="failed" label={false} />}
          Cluster{health && { healthy: '', degraded: ': degraded', no_leader: ': no leader' }[health.status]}
        </h2>
        <Link to="/cluster">Details</Link>
      </header>
      <ul className="nodes">
        {[...servers, ...members.filter((member) => !servers.includes(member))].slice(0, 48).map((member) => (
          <li
            key={member.id}
            className={member.statusText === 'alive' && faultOf(member.Name) ? 'failed' : member.statusText}
            title={`${member.Name}: ${faultOf(member.Name)?.cause ?? statusOf(member, peers)}`}
          >
            <i aria-hidden="true" />
            {member.Name}
            {member.Name === leader && <small>leader</small>}
            {member.statusText !== 'alive' && <small>{statusOf(member, peers)}</small>}
          </li>
        ))}
      </ul>
      <dl className="figures">
        <Fact name="Servers">{servers.length > 0 ? `${alive(servers)} of ${servers.length}` : '…'}</Fact>
        {present.length > servers.length && (
          <Fact name="Agents">
            {formatCount(alive(members) - alive(servers))} of {formatCount(present.length - servers.length)}
          </Fact>
        )}
        {lag !== undefined && (
          <Fact name="Start delay">
            {lag === Infinity ? 'over 60 s' : `under ${formatDuration(lag * 1000)}`}
          </Fact>
        )}
        {missed !== undefined && (
          <Fact name="Missed a run (24 h)">
            {formatCount(missed)} {missed === 1 ? 'job' : 'jobs'}
          </Fact>
        )}
      </dl>
    </section>
  );
}
