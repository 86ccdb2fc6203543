// What to do without a leader, with the names of this cluster in it (docs/operations/outage-recovery.md).
import { useQuery } from '@tanstack/react-query';
import { get } from '../../api/client';
import { useRecoveryReport } from '../../api/queries';
import type { Member, Readiness } from '../../api/types';
import { noLeaderReason, noLeaderTitle } from '../../lib/leaderless';
import { StateIcon } from '../../parts/icon';

/** The data directory, where the server was started with one; otherwise the command finds it by itself. */
function useDataDirectory(): string {
  const cmdline =
    useQuery({
      queryKey: ['cmdline'],
      queryFn: () => get<{ cmdline?: string[] }>('debug/vars'),
      staleTime: Infinity,
    }).data?.cmdline ?? [];
  const index = cmdline.findIndex((word) => word.startsWith('--data-dir'));
  const value = cmdline[index]?.split('=')[1] ?? (index >= 0 ? cmdline[index + 1] : undefined);
  return value ?? '';
}

export function RecoveryGuide({ ready, members }: { ready: Readiness; members: Member[] }) {
  const { data: report } = useRecoveryReport();
  const directory = useDataDirectory();
  const voters = report?.servers.filter((server) => server.voter) ?? [];
  const isAlive = (name: string) =>
    members.some((member) => member.Name === name && member.statusText === 'alive');
  const missing = voters.filter((server) => !isAlive(server.id));
  const there = voters.filter((server) => isAlive(server.id));
  const needed = Math.floor(voters.length / 2) + 1;
  const names = (list: typeof voters) => list.map((server) => server.id).join(', ');
  return (
    <section className="card guide">
      <header>
        <h2>
          <StateIcon state="failed" label={false} />
          {noLeaderTitle(ready)}
        </h2>
      </header>
      <p>{noLeaderReason(ready)}</p>
      <p className="soft">
        No new runs start, and the API rejects writes. Running jobs continue, and their nodes keep the
        results. Waiting does not lose data.
      </p>
      {voters.length > 0 && (
        <ul className="voters" aria-label="Voters">
          {voters.map((server) => (
            <li key={server.id}>
              <StateIcon state={isAlive(server.id) ? 'success' : 'failed'} />
              <strong>{server.id}</strong>
              <span className="mono soft">{server.address}</span>
            </li>
          ))}
        </ul>
      )}
      {there.length >= needed && (
        <p>
          <strong>
            Quorum is available ({there.length} of {voters.length} voters reachable).
          </strong>{' '}
          An election normally takes a few seconds. If no leader is elected, check that the servers can reach
          each other at the addresses above.
        </p>
      )}
      {missing.length > 0 && there.length < needed && (
        <ol className="steps">
          <li>
            <h3>Start the missing {missing.length > 1 ? 'servers' : 'server'}, if possible</h3>
            <p>
              Start {names(missing)} with {missing.length > 1 ? 'their' : 'its'} existing data, at any
              address.{' '}
              {missing.length > needed - there.length &&
                `Starting ${needed - there.length} of them restores quorum. `}
              This is the safest option.
            </p>
            <pre>systemctl start dkron</pre>
          </li>
          <li>
            <h3>Recover only if {missing.length > 1 ? 'their' : 'its'} data is permanently lost</h3>
            <p>
              Stop dkron on {names(there) || 'every surviving server'}, and make sure that {names(missing)}{' '}
              cannot restart. Then run these commands on{' '}
              {there.length > 1 ? 'one survivor' : names(there) || 'a survivor'}:
            </p>
            <pre>{`systemctl stop dkron\nrunuser -u dkron -- dkron recover${directory && ` --data-dir ${directory}`}\nsystemctl start dkron`}</pre>
            <p>
              <code>dkron recover</code> shows what would be kept and lost, and asks for confirmation before
              it changes anything. It keeps a copy of the data that it replaces.
            </p>
          </li>
          <li>
            <h3>Never delete a data directory to fix an outage</h3>
            <p>
              {report
                ? `It may hold the last copy of your jobs. Data on ${report.node}: ${report.verdict}.`
                : 'It may hold the last copy of your jobs.'}
            </p>
          </li>
        </ol>
      )}
    </section>
  );
}
