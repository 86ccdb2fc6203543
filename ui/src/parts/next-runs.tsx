// The times at which a schedule fires next, in the zone that is shown and in the job's own, with what is odd
// about them (clocks that change).
import { type Timed, usePreview } from '../api/queries';
import { useZone } from '../lib/preferences';
import { formatExact, isTime, withZone } from '../lib/time';
import { When } from './time';

export function NextRuns({ job }: { job: Timed & { next?: string; jitter?: string } }) {
  const { schedule, timezone = '', next, jitter } = job;
  const shown = useZone(timezone);
  const preview = usePreview(job, 5);
  const given = preview.data?.next ?? (isTime(next) ? [next] : []);
  // The server counts from now; the job goes on in its own rhythm.
  const hasRhythm = isTime(next) && given.length > 0 && (schedule?.startsWith('@every') || !!jitter);
  const shift = hasRhythm ? new Date(next).getTime() - new Date(given[0]!).getTime() : 0;
  const times =
    shift === 0 ? given : given.map((time) => new Date(new Date(time).getTime() + shift).toISOString());
  if (times.length === 0)
    return (
      <p className="calm">
        {schedule === '@manually'
          ? 'This job only runs manually.'
          : preview.isFetching
            ? '…'
            : 'No runs are scheduled.'}
      </p>
    );
  return (
    <>
      <ol className="next-runs">
        {times.map((time, i) => (
          <li key={time}>
            <span>{formatExact(time, shown)}</span>
            {timezone && formatExact(time, timezone) !== formatExact(time, shown) && (
              <small className="soft">{formatExact(time, timezone)}</small>
            )}
            {i === 0 && (
              <span className="soft">
                <When at={time} isDue />
              </span>
            )}
          </li>
        ))}
      </ol>
      {preview.data?.notes?.map((note) => (
        <p key={note} className="note">
          {withZone(note, shown)}
        </p>
      ))}
    </>
  );
}
