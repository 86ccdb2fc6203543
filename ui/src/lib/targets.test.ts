import { expect, test } from 'vitest';
import { nodeCount, withCountInTags, withoutCounts } from './targets';

test('a count can move between the tags and `nodes`, and keeps the tags that select the nodes', () => {
  expect(withoutCounts({ kind: 'worker:3', role: 'dkron' })).toEqual({ kind: 'worker', role: 'dkron' });
  expect(withCountInTags({ name: 'a', nodes: 1 })).toEqual({ name: 'a', tags: { role: 'dkron:1' } });
  expect(withCountInTags({ name: 'a', nodes: 2, tags: { kind: 'worker' } }).tags).toEqual({
    kind: 'worker',
    role: 'dkron:2',
  });
  expect(withCountInTags({ name: 'a', nodes: 'all' })).toEqual({ name: 'a' });
  expect([nodeCount({}), nodeCount({ a: 'x:3', b: 'y:2' })]).toEqual([Infinity, 2]);
});
