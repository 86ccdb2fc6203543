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

/** The nodes that went without leaving, servers first, and what that means; null when all are there. */
export function describeLoss(
  members: Member[],
  activeRegion?: string,
  peers?: Peers,
): { title: string; text: string } | null {
  const isActive = (one: Member) => !activeRegion || one.Tags.region === activeRegion;
  const isServer = (one: Member) => one.Tags.server === 'true' && isActive(one);
  const failed = members.filter((one) => one.statusText === 'failed');
  const servers = members.filter((one) => isServer(one) && statusOf(one, peers) !== 'left');
  const lost = failed.filter(isServer).length;
  const gone = (lost > 0 ? failed.filter(isServer) : failed).map((one) => one.Name);
  if (gone.length === 0) return null;
  const needed = Math.floor(servers.length / 2) + 1;
  const names = gone.length > 3 ? `${gone.length} nodes` : gone.join(' and ');
  return {
    title: `${names} ${gone.length > 1 ? 'are' : 'is'} unreachable`,
    text:
      lost > 0
        ? `${servers.filter((one) => one.statusText === 'alive').length} of ${servers.length} servers reachable. Quorum requires ${needed}.`
        : failed.some(isActive)
          ? 'Attempts on an unreachable node are recorded as lost unless it reconnects in time.'
          : 'The active region is not affected.',
  };
}
