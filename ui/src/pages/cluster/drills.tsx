// When a scheduled drill last proved that the backup restores.
import type { Schemas } from '../../api/types';
import { formatDuration } from '../../lib/time';
import { When } from '../../parts/time';

export default function Drills({ health }: { health: Schemas['ClusterHealth'] }) {
  const { last_drill: last, last_passed_drill: passed } = health;
  return (
    <section className="card">
      <header>
        <h2>Drills</h2>
      </header>
      {last?.failure && (
        <p className="note">
          The drill on {last.node} failed <When at={last.finished_at} />: {last.failure}.
        </p>
      )}
      {passed ? (
        <p>
          Restore proven <When at={passed.finished_at} />, in {formatDuration(passed.duration_ms)}.
        </p>
      ) : (
        <p>No restore has been proven yet.</p>
      )}
      <p className="soft">
        With <code>drill-interval</code>, a server regularly restores the backup into a temporary directory.
        To try it now, run <code>dkron drill</code>.
      </p>
    </section>
  );
}
