// What to do without a leader, with the names of this cluster in it (docs/operations/outage-recovery.md).
import { useHealth } from '../../api/cluster';
import { useRecoveryReport } from '../../api/queries';
import type { Readiness } from '../../api/types';
import { noLeaderReason, noLeaderTitle, offersRecovery } from '../../lib/leaderless';
import { standbyRegionOf } from '../../lib/peers';
import { Allowed } from '../../parts/allowed';
import { StateIcon } from '../../parts/icon';
import { Findings } from './health';

export function RecoveryGuide({ ready, onRecover }: { ready: Readiness; onRecover: () => void }) {
  const { data: report } = useRecoveryReport();
  const health = useHealth().data;
  const voters = health?.servers.filter((server) => server.voter) ?? [];
  const standby = standbyRegionOf(health?.federation, health?.answered_by);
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
            <li key={server.name}>
              <StateIcon state={server.status === 'alive' ? 'success' : 'failed'} />
              <strong>{server.name}</strong>
              <span className="soft">{server.status}</span>
            </li>
          ))}
        </ul>
      )}
      {/* The critical finding is the reason above. */}
      <Findings findings={health?.findings?.filter((finding) => finding.severity !== 'critical')} />
      {offersRecovery(ready) && (
        <ol className="steps">
          <li>
            <h3>Start or reconnect the missing servers, if possible</h3>
            <p>Start them with their existing data, at any address. This is the safest option.</p>
            <pre>systemctl start dkron</pre>
          </li>
          <li>
            <h3>
              {standby
                ? `Take over in ${standby} only if the active region is down`
                : 'Recover only if their data is permanently lost'}
            </h3>
            <p>
              A recovery continues from the survivor with the most recent data, and needs no shell or restart.
              It is final, so first make sure that they are not only cut off by the network. You review a plan
              before anything changes.
            </p>
            <div className="row">
              <Allowed to="POST /v1/recovery/plan">
                <button type="button" onClick={onRecover}>
                  {standby ? 'Plan a takeover …' : 'Plan a recovery …'}
                </button>
              </Allowed>
            </div>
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
