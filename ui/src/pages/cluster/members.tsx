// All nodes, in a table.
import { useHealth } from '../../api/cluster';
import { useMembers, useNodeLoads, usePeers, useReadiness, useStatus } from '../../api/queries';
import type { NodeLoad, Peers } from '../../api/types';
import { formatCount } from '../../lib/count';
import { listNodes, type Node } from '../../lib/nodes';
import { describePeer, statusOf } from '../../lib/peers';
import type { State } from '../../lib/status';
import { selectableTags } from '../../lib/usable';
import { StateIcon } from '../../parts/icon';
import { Usage } from '../../parts/usage';
import { NodeActions, TransferButton } from './node-actions';

const COLUMNS = [
  'Name',
  'Role',
  'State',
  'Running',
  'Load',
  'Free memory',
  'Replication',
  'Region',
  'Version',
  'Tags',
  'Actions',
];
const STATES: Record<string, State> = {
  alive: 'success',
  leaving: 'disabled',
  left: 'disabled',
  stopped: 'disabled',
  unknown: 'lost',
};

const HIDDEN_TAGS = ['server', 'region', 'dc', 'version', 'role'];

function roleOf({ name, member, peer }: Node, leader?: string, peers?: Peers): string {
  if (name === leader) return 'Leader';
  if (!peer && member?.Tags.server !== 'true') return member ? 'Agent' : '';
  const role = member?.Tags['dkron:witness'] ? 'Witness' : 'Server';
  return peers?.servers.length && !peer?.voter ? `${role} (non-voter)` : role;
}

const formatMemory = (bytes: number) =>
  bytes < 2 ** 30 ? `${Math.round(bytes / 2 ** 20)} MiB` : `${(bytes / 2 ** 30).toFixed(1)} GiB`;

interface RowProps {
  node: Node;
  leader?: string;
  own?: string;
  peers?: Peers;
  load?: NodeLoad;
}

function NodeRow({ node, leader, own, peers, load }: RowProps) {
  const { name, member } = node;
  const { rpc_addr, region, dc, version } = member?.Tags ?? {};
  const tags = member ? selectableTags(member).filter((tag) => !HIDDEN_TAGS.includes(tag)) : [];
  const status = member ? statusOf(member, peers) : 'unknown';
  return (
    <tr>
      <td>
        <span className="with-icon">
          <StateIcon state={STATES[status] ?? 'failed'} label={false} />
          <strong>{name}</strong>
          {name === own && <small className="soft">(this server)</small>}
        </span>
        <small className="mono soft">
          {rpc_addr ?? (member ? `${member.Addr}:${member.Port}` : node.peer?.address)}
        </small>
      </td>
      <td>{roleOf(node, leader, peers)}</td>
      <td>
        {member?.refused ? <span className="error-text">rejected: {member.refused}</span> : status}{' '}
        {node.isDrained && <mark>drained</mark>}
      </td>
      <td>{load && <Usage used={load.running_jobs} limit={load.max_running_jobs} />}</td>
      <td>{load?.load?.toFixed(2)}</td>
      <td>{typeof load?.free_memory_bytes === 'number' && formatMemory(load.free_memory_bytes)}</td>
      <td>{node.peer && describePeer(peers, name)}</td>
      <td>
        {region}
        {dc && ` · ${dc}`}
      </td>
      <td>{version}</td>
      <td className="tags">
        {tags.map((tag) => (
          <code key={tag}>
            {tag}: {member?.Tags[tag]}
          </code>
        ))}
      </td>
      <td className="actions">
        <NodeActions node={node} isOwn={name === own} />
      </td>
    </tr>
  );
}

export function Members() {
  const members = useMembers().data;
  const leader = useReadiness().data?.leader;
  const peers = usePeers().data;
  const own = useStatus().data?.agent.name;
  const loads = new Map(useNodeLoads().data?.map((load) => [load.name, load]));
  const drained = useHealth().data?.drained_nodes ?? [];
  const nodes = members ? listNodes(members, peers?.servers ?? [], drained) : [];
  return (
    <section className="card">
      <header>
        <h2>
          Nodes <span className="soft">{formatCount(nodes.length)}</span>
        </h2>
        {leader && <TransferButton nodes={nodes} leader={leader} />}
      </header>
      <div className="scroll" tabIndex={0} role="group" aria-label="Nodes">
        <table className="node-table">
          <thead>
            <tr>
              {COLUMNS.map((text) => (
                <th key={text} scope="col">
                  {text}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {nodes.slice(0, 500).map((node) => (
              <NodeRow
                key={`${node.name} ${node.member?.Addr}`}
                node={node}
                leader={leader}
                own={own}
                peers={peers}
                load={loads.get(node.name)}
              />
            ))}
          </tbody>
        </table>
      </div>
    </section>
  );
}
