// The rows of the node table, and which request removes a node.
import type { Member, Peers } from '../api/types';

export interface Node {
  name: string;
  member?: Member; // Missing if the node is not in the gossip pool.
  peer?: Peers['servers'][number]; // Missing if it is not in the Raft configuration.
  isDrained: boolean;
}

/** Lists Raft peers and drained nodes outside the gossip pool too, so that they can be removed or undrained. */
export function listNodes(members: Member[], peers: Peers['servers'], drained: string[]): Node[] {
  const node = (name: string, member?: Member): Node => ({
    name,
    member,
    peer: member?.refused ? undefined : peers.find((peer) => peer.node === name),
    isDrained: drained.includes(name),
  });
  const absent = new Set([...peers.map((peer) => peer.node), ...drained]);
  for (const member of members) if (!member.refused) absent.delete(member.Name);
  return [...members.map((member) => node(member.Name, member)), ...[...absent].map((name) => node(name))];
}

/** The path to DELETE, or '' if the node cannot be removed. The leader must transfer leadership first. */
export function removalPath({ name, member, peer }: Node): string {
  if (member?.refused || peer?.state === 'leader') return '';
  if (member?.statusText === 'failed') return `v1/members/${encodeURIComponent(name)}`;
  return peer ? `v1/peers/${encodeURIComponent(name)}` : '';
}

export const canBecomeLeader = ({ member, peer }: Node) =>
  !!peer?.voter && peer.state !== 'leader' && member?.statusText === 'alive';
