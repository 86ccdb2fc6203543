// The latest outages of a range of time, with their causes.
import type { Schemas } from '../../api/types';
import { Moment } from '../../parts/time';

const SHOWN = 5;

export function OutageNotes({ outages = [] }: { outages?: Schemas['Outage'][] }) {
  return outages.slice(-SHOWN).map(({ since, until, cause, recovered }) => (
    <p key={since} className="note">
      <span>
        Outage from <Moment at={since} /> to <Moment at={until} since={since} />: {cause}.
        {recovered && ' A recovery ended it.'}
      </span>
    </p>
  ));
}
