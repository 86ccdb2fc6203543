// A job's schedule and time zone, with its next times.
import { isMissing } from '../../api/client';
import { fromCrontab } from '../../lib/crontab';
import { type Draft, type Put, schedulesOf, withSchedules } from '../../lib/draft';
import { localZone } from '../../lib/time';
import { describeSchedule, parentsOf } from '../../lib/words';
import { TextField } from '../../parts/fields';
import { NextRuns } from '../../parts/next-runs';
import { useDraftPreview } from './preview';

const EXAMPLES: [string, string][] = [
  ['0 30 4 * * *', 'Every night'], // Daylight saving changes clocks before 04:00.
  ['0 0 * * * *', 'Every hour'],
  ['0 0 9 * * 1-5', 'On weekdays'],
  ['@every 5m', 'Every 5 min'],
  ['@manually', 'Manual'],
];
const ZONES: string[] = ['UTC', ...(Intl.supportedValuesOf?.('timeZone') ?? [])];

interface Props {
  draft: Draft;
  put: Put;
}

export function When({ draft, put }: Props) {
  const [schedule = '', ...others] = schedulesOf(draft);
  const setSchedule = (first: string) => put(withSchedules([first, ...others]));
  const zone = draft.timezone ?? '';
  const { timed, preview, defaultWindow } = useDraftPreview(draft);
  const isChild = parentsOf(draft).length > 0;
  const words = schedule && describeSchedule(schedule, draft.name, zone);
  const converted = fromCrontab(schedule);
  const error =
    !converted && preview.isError && !isMissing(preview.error) ? preview.error.message : undefined;
  return (
    <>
      <TextField
        label="Schedule"
        mono
        required={!isChild}
        value={schedule}
        onChange={setSchedule}
        error={error}
        hint={words || 'Second, minute, hour, day, month, weekday'}
      />
      <TextField
        label="Time zone"
        value={zone}
        options={ZONES}
        onChange={(timezone) => put({ timezone })}
        hint={zone ? '' : `Defaults to the leader’s time zone. Yours is ${localZone()}.`}
      />
      {converted && (
        <div className="notice warning wide" role="status">
          <span>
            This crontab schedule has five fields. Dkron needs six, starting with the second.
            {converted.differs &&
              ' Check the days afterwards: cron runs this when both day fields match, and Dkron when either does.'}
          </span>
          <button type="button" className="small" onClick={() => setSchedule(converted.schedule)}>
            Convert to <code>{converted.schedule}</code>
          </button>
        </div>
      )}
      <div className="wide examples" role="group" aria-label="Examples">
        {EXAMPLES.map(([expression, text]) => (
          <button
            key={expression}
            type="button"
            className="chip"
            aria-pressed={schedule === expression}
            onClick={() => setSchedule(expression)}
          >
            {text}
          </button>
        ))}
      </div>
      {schedule && !converted && preview.data && (
        <div className="wide">
          <NextRuns job={timed} />
          {defaultWindow && !draft.missed_runs && (
            <p className="soft">After an outage, the latest missed run starts up to {defaultWindow} late.</p>
          )}
        </div>
      )}
    </>
  );
}
