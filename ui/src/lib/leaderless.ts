// Describes a cluster without a leader, from the reason that /health/ready reports.
import type { Readiness } from '../api/types';

/** Says whether quorum is lost, if the server reported that. */
export function noLeaderTitle({ issues = [] }: Pick<Readiness, 'issues'>): string {
  const reason = issues.join('; ');
  if (reason.includes('quorum lost')) return 'No leader: quorum lost';
  return reason.includes('quorum is available') ? 'No leader: election in progress' : 'No leader';
}

/** The server's reason and advice, without the "no leader" prefix. */
export function noLeaderReason({ issues = [] }: Pick<Readiness, 'issues'>): string {
  const reason = issues.join('; ').replace(/^no leader(: |$)/, '');
  return reason && `${reason.charAt(0).toUpperCase()}${reason.slice(1)}.`;
}
