// When a job runs: its schedule, the days that count, the jobs that it runs behind.
import { useState } from 'react';
import { Link } from 'react-router-dom';
import { isMissing } from '../../api/client';
import { useCalendars, useJobs, usePreview } from '../../api/queries';
import { fromCrontab } from '../../lib/crontab';
import { type Draft, listOf, type Put, schedulesOf, withParents, withSchedules } from '../../lib/draft';
import { searchOf } from '../../lib/filter';
import { fromInput, localZone, toInput, shortDuration } from '../../lib/time';
import { describeSchedule, parentsOf } from '../../lib/words';
import { Allowed } from '../../parts/allowed';
import { DurationField, More, Select, Several, TextField } from '../../parts/fields';
import { NextRuns } from '../../parts/next-runs';
import { FurtherSchedules } from './further-schedules';
import { MustSucceed } from './must-succeed';
import { Needs } from './needs';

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

/** A field for each parent, and one more. */
function Parents({ draft, put }: Props) {
  const [names, setNames] = useState(() => [...parentsOf(draft), '']);
  const [typed, setTyped] = useState('');
  const found = useJobs(searchOf(typed ? { q: typed } : {}), 0, 20).data?.rows ?? [];
  const change = (index: number, name: string) => {
    const next = names.map((other, i) => (i === index ? name : other));
    setTyped(name);
    setNames(next.at(-1) ? [...next, ''] : next);
    put(withParents(next.filter(Boolean)));
  };
  return (
    <>
      {names.map((name, i) => (
        <TextField
          key={i}
          label={i === 0 ? 'Parent job' : `Parent job ${i + 1}`}
          mono
          value={name}
          options={found.map((job) => job.name).filter((other) => other !== draft.name)}
          onChange={(value) => change(i, value)}
          hint={i === 0 && 'A job with a parent needs no schedule.'}
        />
      ))}
      <Select
        label="Run when the parent"
        value={draft.on_parent || 'success'}
        onChange={(on_parent) => put({ on_parent })}
        options={[
          ['success', 'Succeeds'],
          ['failure', 'Fails'],
          ['always', 'Finishes with any result'],
          ['finally', 'Finishes, is blocked or is canceled (finally)'],
        ]}
        hint={
          draft.on_parent === 'always' &&
          'It does not run if the parent is blocked. For a cleanup, choose “finally”.'
        }
      />
      {names.filter(Boolean).length > 1 && (
        <Select
          label="Parents needed"
          value={draft.parents_needed || 'all'}
          onChange={(parents_needed) => put({ parents_needed })}
          options={[
            ['all', 'All: wait for every parent'],
            ['any', 'Any: run after each parent'],
          ]}
          hint="With “All”, the parents must have a common ancestor."
        />
      )}
    </>
  );
}

function Calendars({ draft, put }: Props) {
  const calendars = useCalendars().data ?? [];
  const [only, not] = [listOf(draft.only_on), listOf(draft.not_on)];
  const names = [...new Set([...calendars.map((calendar) => calendar.name), ...only, ...not])];
  const without = (others: string[]) =>
    names.filter((name) => !others.includes(name)).map((name): [string, string] => [name, name]);
  if (names.length === 0)
    return (
      <Allowed to="PUT /v1/calendars/:calendar">
        <p className="wide soft">
          To include or exclude days such as holidays, create a <Link to="/calendars">calendar</Link> first.
        </p>
      </Allowed>
    );
  return (
    <>
      <Several
        label="Only on days in"
        value={only}
        options={without(not)}
        onChange={(only_on) => put({ only_on })}
      />
      <Several
        label="Not on days in"
        value={not}
        options={without(only)}
        onChange={(not_on) => put({ not_on })}
        hint={
          <Allowed to="GET /v1/calendars">
            <Link to="/calendars">Manage calendars</Link>
          </Allowed>
        }
      />
    </>
  );
}

function Missed({ draft, put, suggested }: Props & { suggested: string }) {
  return (
    <>
      <Select
        label="Missed-run policy"
        value={draft.missed_runs?.policy ?? ''}
        onChange={(policy) =>
          put({
            missed_runs: policy ? { window: suggested || '1m', ...draft.missed_runs, policy } : undefined,
          })
        }
        options={[
          ['', suggested ? `Suggested: latest, within ${suggested}` : 'Default: latest, within 1 min'],
          ['latest', 'Latest: run the most recent'],
          ['all', 'All: run each, oldest first'],
          ['skip', 'Skip: do not catch up'],
        ]}
        hint="Applies to scheduled times that pass during an outage."
      />
      {draft.missed_runs && (
        <DurationField
          label="Missed-run window"
          value={draft.missed_runs.window}
          onChange={(window) => put({ missed_runs: { ...draft.missed_runs!, window } })}
          hint="For example, 10m or 1h30m. Older times are recorded as missed."
        />
      )}
      <Select
        label="Daylight saving time"
        value={draft.dst_policy ?? ''}
        onChange={(dst_policy) => put({ dst_policy })}
        options={[
          ['', 'Default: skip the gap, run twice'],
          ['run_once_after_gap', 'Run after the gap, run once'],
          ['skip', 'Skip the gap, run once'],
        ]}
        hint="What happens to a time such as 02:30 when clocks skip it (the gap), and when they repeat it."
      />
      <DurationField
        label="Jitter"
        value={draft.jitter}
        onChange={(jitter) => put({ jitter })}
        hint="For example, 5m. Delays every run by a fixed amount up to this, to spread load."
      />
    </>
  );
}

export function When({ draft, put, suggests }: Props & { suggests: boolean }) {
  const [schedule = '', ...others] = schedulesOf(draft);
  const setSchedule = (first: string) => put(withSchedules([first, ...others]));
  const zone = draft.timezone ?? '';
  const timed = { ...draft, only_on: listOf(draft.only_on), not_on: listOf(draft.not_on) };
  const preview = usePreview(timed, 5);
  const suggested = shortDuration((suggests && schedule && preview.data?.missed_run_window) || '');
  const isChild = parentsOf(draft).length > 0;
  const hasCalendar = timed.only_on.length + timed.not_on.length > 0;
  const words = schedule && describeSchedule(schedule, draft.name, zone);
  const converted = fromCrontab(schedule);
  const error =
    !converted && preview.isError && !isMissing(preview.error) ? preview.error.message : undefined;
  return (
    <section className="card form">
      <header>
        <h2>When</h2>
      </header>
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
          {suggested && !draft.missed_runs && (
            <p className="soft">After an outage, the latest missed run starts up to {suggested} late.</p>
          )}
        </div>
      )}
      {!isChild && <MustSucceed draft={draft} put={put} suggests={suggests} />}
      <FurtherSchedules draft={draft} put={put} />
      <More text="Dependencies" isSet={isChild}>
        <Parents draft={draft} put={put} />
      </More>
      {(!isChild || draft.needs) && (
        <More text="Wait for other jobs" isSet={!!draft.needs}>
          <Needs draft={draft} put={put} />
        </More>
      )}
      <More
        text="Calendars, start and end dates"
        isSet={hasCalendar || !!(draft.starts_at || draft.expires_at)}
      >
        <Calendars draft={draft} put={put} />
        <TextField
          label="Starts at (UTC)"
          type="datetime-local"
          value={toInput(draft.starts_at ?? null)}
          onChange={(value) => put({ starts_at: fromInput(value) })}
        />
        <TextField
          label="Expires at (UTC)"
          type="datetime-local"
          value={toInput(draft.expires_at ?? null)}
          onChange={(value) => put({ expires_at: fromInput(value) })}
        />
      </More>
      <More
        text="Missed runs, daylight saving, jitter"
        isSet={!!(draft.missed_runs || draft.dst_policy || draft.jitter)}
      >
        <Missed suggested={suggested} draft={draft} put={put} />
      </More>
    </section>
  );
}
