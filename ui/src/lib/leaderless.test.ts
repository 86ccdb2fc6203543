import { expect, test } from 'vitest';
import { noLeaderReason, noLeaderTitle, offersRecovery, whyNoWrites } from './leaderless';

test('the title and the offer of a recovery follow the finding, not the text', () => {
  const finding = { severity: 'critical', title: 'Title', node: '', cause: '', next_step: '' } as const;
  const ready = (code: string) => ({ issues: ['no leader: quorum lost'], finding: { ...finding, code } });
  expect(noLeaderTitle(ready('election'))).toBe('Title');
  expect(noLeaderTitle({ issues: ['no leader: quorum lost'] })).toBe('No leader');
  expect(offersRecovery(ready('voters_unreachable'))).toBe(false);
  expect(offersRecovery(ready('quorum_lost'))).toBe(true);
});

test('the reason is a sentence', () => {
  expect(noLeaderReason({ issues: ['no leader. Start s2'] })).toBe('No leader. Start s2.');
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
