// All nodes, in a table.
import { useMembers, usePeers, useReadiness, useRecoveryReport, useStatus } from '../../api/queries';
import type { Member, Peers, Readiness } from '../../api/types';
import { formatCount } from '../../lib/count';
import { describePeer } from '../../lib/peers';
import { StateIcon } from '../../parts/icon';

const HIDDEN_TAGS = new Set([
  'server',
  'region',
  'dc',
  'version',
  'port',
  'rpc_addr',
  'role',
  'expect',
  'bootstrap',
  'cluster_id',
  'run_journal',
  'recovery_epoch',
  'dkron_cv',
]);

function MemberRow({
  member,
  ready,
  own,
  voters,
  peers,
}: {
  member: Member;
  ready?: Readiness;
  own?: string;
  voters: Set<string>;
  peers?: Peers;
}) {
  const isServer = member.Tags.server === 'true';
  const role =
    member.Name === ready?.leader
      ? 'Leader'
      : isServer
        ? voters.size > 0 && !voters.has(member.Name)
          ? 'Server (non-voter)'
          : 'Server'
        : 'Agent';
  const tags = Object.entries(member.Tags).filter(([name]) => !HIDDEN_TAGS.has(name));
  const isAlive = member.statusText === 'alive';
  return (
    <tr>
      <td>
        <span className="with-icon">
          <StateIcon
            state={isAlive ? 'success' : member.statusText === 'left' ? 'disabled' : 'failed'}
            label={false}
          />
          <strong>{member.Name}</strong>
          {member.Name === own && <small className="soft">(this server)</small>}
        </span>
      </td>
      <td>{role}</td>
      <td>
        {member.refused ? <span className="error-text">rejected: {member.refused}</span> : member.statusText}
      </td>
      <td>{isServer && describePeer(peers, member.Name)}</td>
      <td className="mono soft">{member.Tags.rpc_addr ?? `${member.Addr}:${member.Port}`}</td>
      <td>
        {member.Tags.region}
        {member.Tags.dc && ` · ${member.Tags.dc}`}
      </td>
      <td>{member.Tags.version}</td>
      <td className="tags">
        {tags.map(([name, value]) => (
          <code key={name}>
            {name}: {value}
          </code>
        ))}
      </td>
    </tr>
  );
}

export function Members() {
  const members = useMembers().data ?? [];
  const ready = useReadiness().data;
  const peers = usePeers().data;
  const own = useStatus().data?.agent.name;
  const report = useRecoveryReport().data;
  const voters = new Set(report?.servers.filter((server) => server.voter).map((server) => server.id));
  return (
    <section className="card">
      <header>
        <h2>Nodes</h2>
        <span className="soft">{formatCount(members.length)}</span>
      </header>
      <div className="scroll" tabIndex={0} role="group" aria-label="Nodes">
        <table>
          <thead>
            <tr>
              {['Name', 'Role', 'State', 'Replication', 'Address', 'Region', 'Version', 'Tags'].map(
                (text) => (
                  <th key={text} scope="col">
                    {text}
                  </th>
                ),
              )}
            </tr>
          </thead>
          <tbody>
            {members.slice(0, 500).map((member) => (
              <MemberRow
                key={member.id}
                member={member}
                ready={ready}
                own={own}
                voters={voters}
                peers={peers}
              />
            ))}
          </tbody>
        </table>
      </div>
    </section>
  );
}
