// Describes a cluster without a leader, from the reason that /health/ready reports.
import type { Readiness } from '../api/types';

export const isFenced = (ready?: Partial<Readiness>) => ready?.raft_state === 'fenced';

/** Why the server rejects writes, or '' if it accepts them. */
export function whyNoWrites(ready?: Readiness): string {
  if (!ready || ready.leader) return '';
  return `Unavailable: ${isFenced(ready) ? 'this server is fenced' : 'the cluster has no leader'}`;
}

/** Says whether quorum is lost, if the server reported that. */
export function noLeaderTitle(ready: Partial<Readiness>): string {
  if (isFenced(ready)) return 'This server is fenced';
  const reason = ready.issues?.join('; ') ?? '';
  if (reason.includes('quorum lost')) return 'No leader: quorum lost';
  return reason.includes('quorum is available') ? 'No leader: election in progress' : 'No leader';
}

/** The server's reason and advice, without the "no leader" prefix. */
export function noLeaderReason({ issues = [] }: Pick<Readiness, 'issues'>): string {
  const reason = issues.join('; ').replace(/^no leader(: |$)/, '');
  return reason && `${reason.charAt(0).toUpperCase()}${reason.slice(1)}.`;
}
