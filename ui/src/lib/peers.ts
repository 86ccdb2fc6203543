// How the servers are, in a few words.
import type { Regions } from '../api/cluster';
import type { Member, Peers } from '../api/types';
import { formatCount } from './count';
import { formatDuration } from './time';

const QUIET_MS = 2_000; // The leader hears of each server several times a second.
const BEHIND = 100; // Of a log that grows all the time; less is on its way.

/** A server that was shut down without leaving the cluster is still a Raft peer. */
export const statusOf = ({ statusText, Name }: Member, peers?: Peers) =>
  statusText === 'left' && peers?.servers.some(({ node }) => node === Name) ? 'stopped' : statusText;

export function describePeer(peers: Peers | undefined, name: string): string {
  const server = peers?.servers.find((each) => each.node === name);
  if (!server) return '';
  if (server.state === 'leader') return 'leader';
  if (server.lag_entries === undefined) return 'unknown';
  const isBehind = server.lag_entries >= BEHIND;
  const lag = isBehind ? `${formatCount(server.lag_entries)} entries behind` : 'up to date';
  const silence = server.last_contact_ms;
  if (silence === undefined) return 'no contact';
  if (silence < QUIET_MS) return lag;
  return `${isBehind ? `${lag}, ` : ''}last contact ${formatDuration(silence)} ago`;
}

/** The server's region, if that is a standby. */
export const standbyRegionOf = (federation?: Regions, server?: string) =>
  federation?.regions.find(
    ({ role, servers }) => role === 'standby' && servers.some(({ name }) => name === server),
  )?.name;
