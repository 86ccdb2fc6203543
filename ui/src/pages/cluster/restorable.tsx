// The periods that the continuous backup can restore, and the gaps between them.
import type { Schemas } from '../../api/types';
import { formatDuration } from '../../lib/time';
import { Fact } from '../../parts/fact';
import { ShortList } from '../../parts/short-list';
import { Moment } from '../../parts/time';

type Backup = Schemas['ContinuousBackup'];

const Periods = ({ periods }: { periods: Backup['gaps'] }) =>
  periods.length === 0 ? (
    'None'
  ) : (
    <ShortList items={[...periods].reverse()} className="periods">
      {({ from, until }) => (
        <>
          <Moment at={from} /> to <Moment at={until} />
        </>
      )}
    </ShortList>
  );

export default function Restorable({ backup }: { backup: Backup }) {
  const unchecked = backup.ranges.filter((range) => range.checked === false);
  return (
    <section className="card">
      <header>
        <h2>Continuous backup</h2>
      </header>
      <dl className="facts narrow">
        <Fact name="Location">{backup.location}</Fact>
        {backup.timeline && <Fact name="Timeline">{backup.timeline}</Fact>}
        <Fact name="Restorable">
          <Periods periods={backup.ranges.filter((range) => range.checked !== false)} />
        </Fact>
        {unchecked.length > 0 && (
          <Fact name="Unchecked">
            <Periods periods={unchecked} />
          </Fact>
        )}
        <Fact name="Gaps">
          <Periods periods={backup.gaps} />
        </Fact>
        <Fact name="Lag">{formatDuration(backup.lag_seconds * 1000)}</Fact>
      </dl>
      <p className="soft">
        To go back to a restorable moment, run <code>dkron snapshot restore LOCATION --until TIME</code>.
      </p>
    </section>
  );
}
