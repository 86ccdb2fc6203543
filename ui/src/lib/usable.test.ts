import { expect, test } from 'vitest';
import type { Member, Peers, StringMap } from '../api/types';
import { statusOf } from './peers';
import { allowsTags, canRun, requiredTags, rulesFor } from './usable';

const node = (Tags: StringMap, more: Partial<Member> = {}) => ({ Tags, ...more }) as Member;

test('tags must satisfy a rule for the name of the job', () => {
  const rules = rulesFor('a-1', [
    { jobs: 'b-*', tags: {} },
    { jobs: 'a-*', tags: { team: ['{x,y}.*', 'a'] } },
  ]);
  expect(['a:1', 'y.2', 'y22', 'b'].filter((team) => allowsTags(rules, { team }))).toEqual(['a:1', 'y.2']);
  expect(allowsTags(rules, {})).toBe(false);
  expect([requiredTags(rules), requiredTags()]).toEqual([{ team: 'a' }, {}]);
});

test('a node must have and allow the executor, and not be drained', () => {
  expect(canRun(node({ 'dkron:executors': 'http,shell' }), 'shell', false)).toBe(true);
  expect(canRun(node({ 'dkron:executors': 'http' }), 'shell', false)).toBe(false);
  expect(canRun(node({ 'dkron:run_journal': '1' }), 'custom', true)).toBe(false);
  expect(canRun(node({}, { drained: true }), 'shell', false)).toBe(false);
});

test('a stopped server differs from one that left the cluster', () => {
  const peers = { servers: [{ node: 'a' }] } as Peers;
  expect(['a', 'b'].map((Name) => statusOf(node({}, { Name, statusText: 'left' }), peers))).toEqual([
    'stopped',
    'left',
  ]);
});
