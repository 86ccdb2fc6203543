import { expect, test } from 'vitest';
import { noLeaderReason, noLeaderTitle } from './leaderless';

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
