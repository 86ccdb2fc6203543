// Describes a cluster without a leader, from the finding that /health/ready reports.
import type { Readiness } from '../api/types';

export const isFenced = (ready?: Partial<Readiness>) => ready?.raft_state === 'fenced';

/** Why the server rejects writes, or '' if it accepts them. */
export function whyNoWrites(ready?: Readiness): string {
  if (!ready || ready.leader) return '';
  return `Unavailable: ${isFenced(ready) ? 'this server is fenced' : 'the cluster has no leader'}`;
}

export const noLeaderTitle = (ready: Partial<Readiness>) =>
  isFenced(ready) ? 'This server is fenced' : (ready.finding?.title ?? 'No leader');

/** The server's reason and advice. */
export function noLeaderReason({ issues = [] }: Pick<Readiness, 'issues'>): string {
  const reason = issues.join('; ');
  return reason && `${reason.charAt(0).toUpperCase()}${reason.slice(1)}.`;
}

/** A recovery is not offered while the server reports that the voters are running. */
export const offersRecovery = ({ finding }: Partial<Readiness>) =>
  finding?.code !== 'voters_unreachable' && finding?.code !== 'election';
