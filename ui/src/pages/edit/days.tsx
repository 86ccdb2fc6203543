// The days on which a job runs, and its further schedules.
import { Link } from 'react-router';
import { useCalendars } from '../../api/queries';
import { type Draft, hasCalendars, listOf, ON_CLOSED, type Put, schedulesOf } from '../../lib/draft';
import { fromInput, toInput } from '../../lib/time';
import { Allowed } from '../../parts/allowed';
import { Select, Several, TextField } from '../../parts/fields';
import { FurtherSchedules } from './further-schedules';
import { Group } from './group';

interface Props {
  draft: Draft;
  put: Put;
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

function OnClosed({ draft, put }: Props) {
  if (!hasCalendars(draft)) return null;
  return (
    <Select
      label="On a closed day"
      value={draft.on_closed || 'skip'}
      options={ON_CLOSED}
      onChange={(choice) => put({ on_closed: choice === 'skip' ? undefined : choice })}
      hint="What happens to a scheduled time on a day that the calendars exclude."
    />
  );
}

export const DaysGroup = ({ draft, put }: Props) => (
  <Group
    title="Calendars and dates"
    note="Holidays, start and end dates, and further schedules"
    isSet={hasCalendars(draft) || schedulesOf(draft).length > 1 || !!(draft.starts_at || draft.expires_at)}
  >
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
    <Calendars draft={draft} put={put} />
    <OnClosed draft={draft} put={put} />
    <FurtherSchedules draft={draft} put={put} />
  </Group>
);
