// What to do without a leader, with the names of this cluster in it (docs/operations/outage-recovery.md).
import { useRecoveryReport } from '../../api/queries';
import type { Member, Readiness } from '../../api/types';
import { noLeaderReason, noLeaderTitle } from '../../lib/leaderless';
import { Allowed } from '../../parts/allowed';
import { StateIcon } from '../../parts/icon';

export function RecoveryGuide({
  ready,
  members,
  onRecover,
}: {
  ready: Readiness;
  members: Member[];
  onRecover: () => void;
}) {
  const { data: report } = useRecoveryReport();
  const voters = report?.servers.filter((server) => server.voter) ?? [];
  const isAlive = (name: string) =>
    members.some((member) => member.Name === name && member.statusText === 'alive');
  const missing = voters.filter((server) => !isAlive(server.id));
  const there = voters.filter((server) => isAlive(server.id));
  const needed = Math.floor(voters.length / 2) + 1;
  const names = (list: typeof voters) => list.map((server) => server.id).join(', ');
  const isQuorumLost = missing.length > 0 && there.length < needed;
  const planButton = (
    <div className="row">
      <Allowed to="POST /v1/recovery/plan">
        <button type="button" onClick={onRecover}>
          Plan a recovery …
        </button>
      </Allowed>
    </div>
  );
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
      {!isQuorumLost && planButton}
      {isQuorumLost && (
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
              A recovery continues from the survivor with the most recent data, and needs no shell or restart.
              It is final, so first make sure that {names(missing)} {missing.length > 1 ? 'are' : 'is'} not
              only cut off by the network. You review a plan before anything changes.
            </p>
            {planButton}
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
