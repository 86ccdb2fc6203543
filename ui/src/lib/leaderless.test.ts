import { expect, test } from 'vitest';
import { noLeaderReason, noLeaderTitle, whyNoWrites } from './leaderless';

test.each([
  ['no leader: quorum lost (1 of 3 voters reachable, 2 required)', 'No leader: quorum lost'],
  ['no leader: quorum is available (2 of 3 voters reachable, 2 required)', 'No leader: election in progress'],
  ['no leader', 'No leader'],
])('the title for "%s" is "%s"', (issue, title) => expect(noLeaderTitle({ issues: [issue] })).toBe(title));

test('the reason is a sentence without the prefix', () => {
  expect(noLeaderReason({ issues: ['no leader: quorum lost. Start s2'] })).toBe('Quorum lost. Start s2.');
  expect(noLeaderReason({ issues: ['no leader'] })).toBe('');
  expect(noLeaderReason({})).toBe('');
});

test('writes are unavailable without a leader and on a fenced server', () => {
  const ready = { status: 'not ready', leader: '', raft_state: 'follower' } as const;
  const fenced = { ...ready, raft_state: 'fenced' };
  expect(whyNoWrites(undefined)).toBe('');
  expect(whyNoWrites({ ...ready, leader: 's1' })).toBe('');
  expect(whyNoWrites(ready)).toBe('Unavailable: the cluster has no leader');
  expect(whyNoWrites(fenced)).toBe('Unavailable: this server is fenced');
  expect(noLeaderTitle(fenced)).toBe('This server is fenced');
});
