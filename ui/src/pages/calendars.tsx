// Named lists of days, on which jobs run or do not run.
import { useState } from 'react';
import { Link } from 'react-router';
import { useQuery, useQueryClient } from '@tanstack/react-query';
import { allJobs, change } from '../api/client';
import { useCalendars } from '../api/queries';
import type { Calendar } from '../api/types';
import { formatCount } from '../lib/count';
import { calendarBody, daysAhead } from '../lib/days';
import { listOf } from '../lib/draft';
import { useKept } from '../lib/kept';
import { messageOf } from '../parts/actions';
import { Switch, TextField } from '../parts/fields';
import { Icon } from '../parts/icon';
import { ask, Dialog, tell } from '../parts/overlay';
import { jobAddress } from '../parts/palette';
import { When } from '../parts/time';
import { WriteButton } from '../parts/write-button';

const SHOWN_JOBS = 20;
const SHOWN_DAYS = 3;
const path = (name: string) => `v1/calendars/${encodeURIComponent(name)}`;

/** The server counts them only: the first are looked up among all jobs. */
function Users({ calendar }: { calendar: Calendar }) {
  const wanted = Math.min(calendar.jobs, SHOWN_JOBS);
  const jobs = useQuery({
    queryKey: ['calendars', calendar.name, calendar.jobs],
    queryFn: async ({ signal }) => {
      const names: string[] = [];
      for await (const job of allJobs('_sort=name&_order=ASC', signal)) {
        if ([...listOf(job.only_on), ...listOf(job.not_on)].includes(calendar.name)) names.push(job.name);
        if (names.length === wanted) break;
      }
      return names;
    },
    enabled: wanted > 0,
    refetchInterval: false,
  });
  if (wanted === 0) return <p className="soft">No job uses this calendar.</p>;
  return (
    <p>
      Used by{' '}
      {jobs.data?.map((name, i) => (
        <span key={name}>
          {i > 0 && ', '}
          <Link to={jobAddress(name)}>{name}</Link>
        </span>
      )) ?? '…'}
      {calendar.jobs > wanted && ` and ${formatCount(calendar.jobs - wanted)} more`}
    </p>
  );
}

interface EditorProps {
  calendar?: Calendar; // Absent: a new one.
  taken: string[];
  onClose: () => void;
}

function Editor({ calendar, taken, onClose }: EditorProps) {
  const client = useQueryClient();
  const [{ name, text }, put, forgetTyped] = useKept(
    `calendar.${calendar?.name ?? ''}.${calendar?.changed_at ?? ''}`,
    () => ({ name: calendar?.name ?? '', text: calendar?.dates.join('\n') ?? '' }),
  );
  const setText = (next: string) => put({ name, text: next });
  const [problem, setProblem] = useState('');
  const [isComplete, setComplete] = useState(calendar?.complete ?? false);
  const isTaken = !calendar && taken.includes(name);
  const attempt = async (work: () => Promise<{ warning: string }>, done: string) => {
    try {
      const { warning } = await work();
      forgetTyped();
      tell(`${done} ${warning}`.trim(), warning !== '');
      onClose();
    } catch (error) {
      setProblem(messageOf(error));
    } finally {
      void client.invalidateQueries();
    }
  };
  const remove = async () => {
    const yes = await ask({
      title: `Delete ${name}?`,
      text: 'The calendar will be deleted permanently.',
      action: 'Delete calendar',
      isDangerous: true,
    });
    if (yes) await attempt(() => change('DELETE', path(name)), `${name} was deleted.`);
  };
  const save = (event: React.FormEvent) => {
    event.preventDefault();
    const { body, type } = calendarBody(text);
    const target = path(name) + (isComplete ? '?complete=true' : '');
    void attempt(() => change('PUT', target, body, { 'Content-Type': type }), `${name} was saved.`);
  };
  return (
    <Dialog title={calendar ? `Calendar ${name}` : 'New calendar'} onClose={onClose}>
      <form onSubmit={save} noValidate>
        <div className="dialog-body stack">
          {calendar ? (
            <Users calendar={calendar} />
          ) : (
            <TextField
              label="Name"
              mono
              required
              value={name}
              onChange={(next) => put({ name: next, text })}
              error={isTaken ? 'A calendar with this name already exists.' : ''}
            />
          )}
          <TextField
            label="Days"
            mono
            rows={10}
            value={text}
            onChange={setText}
            hint="Dates (2026-12-25), ranges (2026-12-28..2026-12-31), or the contents of an .ics file."
          />
          <Switch
            label="The list is complete"
            value={isComplete}
            onChange={setComplete}
            hint="Otherwise, a calendar in use needs attention from 30 days before its end."
          />
          {calendar?.recurrence && (
            <p className="notice warning">
              This calendar has recurring events. Saving a list of days removes them; import the .ics file to
              keep them.
            </p>
          )}
          <input
            type="file"
            accept=".ics,text/calendar"
            aria-label="Import days from an .ics file"
            onChange={async (event) => setText((await event.target.files?.[0]?.text()) ?? text)}
          />
          {problem && (
            <p className="error-text" role="alert">
              {problem}
            </p>
          )}
        </div>
        <footer>
          {calendar && (
            <WriteButton
              needs="DELETE /v1/calendars/:calendar"
              className="danger-text"
              disabled={calendar.jobs > 0}
              onClick={() => void remove()}
            >
              Delete
            </WriteButton>
          )}
          <span className="spring" />
          <button type="button" onClick={onClose}>
            Back
          </button>
          <WriteButton
            needs="PUT /v1/calendars/:calendar"
            type="submit"
            className="primary"
            disabled={name === '' || isTaken}
          >
            Save
          </WriteButton>
        </footer>
      </form>
    </Dialog>
  );
}

export default function CalendarsPage() {
  const calendars = useCalendars();
  const [opened, setOpened] = useState<string | null>(null); // Empty: a new one.
  const rows = calendars.data ?? [];
  return (
    <div className="page narrow">
      <header className="page-head">
        <div>
          <p className="crumbs">
            <Link to="/jobs">Jobs</Link>
          </p>
          <h1>Calendars</h1>
        </div>
        <span className="spring" />
        <WriteButton needs="PUT /v1/calendars/:calendar" className="primary" onClick={() => setOpened('')}>
          <Icon name="plus" size={16} />
          New calendar
        </WriteButton>
      </header>
      {calendars.isError && (
        <div className="notice error" role="alert">
          {calendars.error.message}
        </div>
      )}
      {calendars.data && rows.length === 0 && (
        <div className="empty">
          <strong>There are no calendars.</strong>
          <span className="soft">
            A calendar is a list of days, such as holidays, that a job’s schedule can include or exclude.
          </span>
        </div>
      )}
      {rows.length > 0 && (
        <section className="card">
          <table>
            <thead>
              <tr>
                <th scope="col">Name</th>
                <th scope="col">Upcoming days</th>
                <th scope="col">Jobs</th>
                <th scope="col">Changed</th>
              </tr>
            </thead>
            <tbody>
              {rows.map((calendar) => {
                const days = daysAhead(calendar.dates, new Date());
                return (
                  <tr key={calendar.name}>
                    <td>
                      <button type="button" className="plain" onClick={() => setOpened(calendar.name)}>
                        {calendar.name}
                      </button>
                    </td>
                    <td>
                      {days.slice(0, SHOWN_DAYS).join(', ') || <span className="soft">None</span>}
                      {days.length > SHOWN_DAYS && ' …'}
                    </td>
                    <td>{formatCount(calendar.jobs)}</td>
                    <td>
                      <When at={calendar.changed_at} />
                    </td>
                  </tr>
                );
              })}
            </tbody>
          </table>
        </section>
      )}
      {opened !== null && (
        <Editor
          calendar={rows.find((calendar) => calendar.name === opened)}
          taken={rows.map((calendar) => calendar.name)}
          onClose={() => setOpened(null)}
        />
      )}
    </div>
  );
}
