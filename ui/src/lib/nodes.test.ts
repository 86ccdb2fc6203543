import { expect, test } from 'vitest';
import type { Member, Peers } from '../api/types';
import { canBecomeLeader, listNodes, removalPath } from './nodes';

const member = (Name: string, statusText = 'alive', refused?: string) =>
  ({ Name, statusText, refused }) as Member;
const peers: Peers['servers'] = [
  { node: 'leader', state: 'leader', voter: true },
  { node: 'voter', state: 'follower', voter: true },
  { node: 'new', state: 'follower', voter: false },
  { node: 'failed', state: 'follower', voter: true },
  { node: 'ghost/1', state: 'follower', voter: true },
];
const members = [
  member('leader'),
  member('voter'),
  member('new'),
  member('failed', 'failed'),
  member('agent'),
  member('failed-agent', 'failed'),
  member('stranger', 'failed', 'another cluster'),
];
const nodes = listNodes(members, peers, ['agent', 'gone']);

test('peers and drained nodes outside the gossip pool are listed', () => {
  expect(nodes.filter((node) => !node.member).map((node) => node.name)).toEqual(['ghost/1', 'gone']);
  expect(nodes.filter((node) => node.isDrained).map((node) => node.name)).toEqual(['agent', 'gone']);
});

test('failed members and Raft peers can be removed, except the leader', () =>
  expect(nodes.map(removalPath).filter(Boolean)).toEqual([
    'v1/peers/voter',
    'v1/peers/new',
    'v1/members/failed',
    'v1/members/failed-agent',
    'v1/peers/ghost%2F1',
  ]));

test('only a live voter can become the leader', () =>
  expect(nodes.filter(canBecomeLeader).map((node) => node.name)).toEqual(['voter']));
