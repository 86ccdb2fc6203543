import { expect, test } from 'vitest';
import { nodeCount, onAllNodes, onOneNode } from './targets';

test('the choice of one node or all keeps the tags that select the nodes', () => {
  expect(onOneNode({})).toEqual({ role: 'dkron:1' });
  expect(onOneNode({ kind: 'worker:3' })).toEqual({ kind: 'worker', role: 'dkron:1' });
  expect(onAllNodes({ kind: 'worker:1', role: 'dkron:1' })).toEqual({ kind: 'worker' });
  expect(onAllNodes({ role: 'dkron:1' })).toEqual({ role: 'dkron' });
  expect([nodeCount({}), nodeCount({ a: 'x:3', b: 'y:2' })]).toEqual([Infinity, 2]);
});
