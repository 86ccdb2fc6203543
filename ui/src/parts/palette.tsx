// Everything by keyboard: pages, actions and jobs by a few letters of their name.
import { useQuery } from '@tanstack/react-query';
import { useEffect, useState } from 'react';
import { useLocation, useNavigate } from 'react-router';
import { useMayCall, useMayOnJob } from '../api/permissions';
import { jobsPage, useJob } from '../api/queries';
import { groupAddress, runAddress, RUNNING_ADDRESS } from '../lib/addresses';
import { manualHref } from '../lib/manual';
import { formatCount } from '../lib/count';
import { filterAddress, searchOf } from '../lib/filter';
import { setPreferences } from '../lib/preferences';
import { isRunNumber, parseRunId } from '../lib/run-id';
import { jobState } from '../lib/status';
import { Icon, type IconName, StateIcon } from './icon';
import { Dialog } from './overlay';
import { useStart } from './run-dialog';
import { writeBlock } from './write-button';

export const jobAddress = (name: string, tab = '') =>
  `/jobs/${encodeURIComponent(name)}/show${tab && `/${tab}`}`;

interface Entry {
  key: string;
  text: string;
  note: string;
  icon: React.ReactNode;
  action: () => void;
  isWrite?: boolean;
}

/** The job whose page is open. */
function useOpenJob() {
  const part = /^\/jobs\/([^/]+)\/show/.exec(useLocation().pathname)?.[1];
  return part && decodeURIComponent(part);
}

function useCommands(): Entry[] {
  const navigate = useNavigate();
  const start = useStart();
  const job = useOpenJob();
  const whole = useJob(job ?? '').data;
  const may = useMayOnJob(job ?? '');
  const mayCall = useMayCall();
  const entry = (icon: IconName, text: string, note: string, action: () => void): Entry => ({
    key: text,
    text,
    note,
    icon: <Icon name={icon} />,
    action,
  });
  const go = (icon: IconName, text: string, to: string) => entry(icon, text, 'Go to', () => navigate(to));
  return [
    ...(job && whole
      ? [
          may('trigger') && {
            ...entry('play', `Run ${job} now`, 'Action', () => start(whole)),
            isWrite: true,
          },
          may('logs') && go('jobs', `Output of ${job}`, runAddress(job, 'latest')),
          may('write') && go('edit', `Settings of ${job}`, jobAddress(job, 'settings')),
        ]
      : []),
    go('overview', 'Overview', '/'),
    go('jobs', 'Jobs', '/jobs'),
    go('alert', 'Failing jobs', '/jobs?filter=%7B%22status%22%3A%22failed%22%7D'),
    go('runs', 'Runs of all jobs', '/runs'),
    go('busy', 'Running now', RUNNING_ADDRESS),
    go('bell', 'Alerts', '/alerts'),
    mayCall('GET /v1/members') && go('cluster', 'Cluster', '/cluster'),
    go('settings', 'Settings', '/settings'),
    mayCall('POST /v1/jobs') && go('plus', 'New job', '/jobs/create'),
    go('pipeline', 'Pipelines', '/pipelines'),
    mayCall('GET /v1/waiting') && go('busy', 'Pools', '/pools'),
    mayCall('GET /v1/notifications') && go('cluster', 'Undelivered notifications', '/notifications'),
    mayCall('GET /v1/calendars') && go('calendar', 'Calendars', '/calendars'),
    entry('search', 'Help and manual', 'Go to', () => window.open(manualHref('docs/index.md'))),
    entry('settings', 'Dark theme', 'Action', () => setPreferences({ theme: 'dark' })),
    entry('settings', 'Light theme', 'Action', () => setPreferences({ theme: 'light' })),
  ].filter((one) => !!one);
}

export function Palette({ onClose }: { onClose: () => void }) {
  const navigate = useNavigate();
  const [text, setText] = useState('');
  const [chosen, setChosen] = useState(0);
  const [hasEntered, setHasEntered] = useState(false);
  const start = useStart();
  const mayRun = useMayCall()('POST /v1/jobs/:job/run');
  const toRun = mayRun ? /^run\s+(.+)/i.exec(text)?.[1] : undefined; // "run backup"
  const q = toRun ?? text;
  // Unlike the lists, these queries do not keep the results of an earlier text.
  const byName = useQuery(
    jobsPage(searchOf(q ? { q } : {}, q ? 'name' : 'last_error', q ? 'ASC' : 'DESC'), 0, 7),
  );
  const answer = byName.data;
  const jobs = answer?.rows ?? [];
  // Looked for behind names only: the server reads every job for it.
  const owner = text.trim();
  const byOwner = useQuery({
    ...jobsPage(searchOf({ owner }), 0, 0),
    enabled: owner.length > 1 && answer?.total === 0,
  });
  const owned = byOwner.data?.total ?? 0;
  const isSearching = !!text && (byName.isLoading || byOwner.isLoading);
  const words = text.toLowerCase().split(/\s+/);
  const commands = useCommands().filter((entry) =>
    words.every((word) => entry.text.toLowerCase().includes(word)),
  );
  const found: Entry[] = jobs.map((job) => ({
    key: `job ${job.name}`,
    text: `${toRun ? 'Run ' : ''}${job.displayname || job.name}`,
    note: job.displayname ? job.name : 'Job',
    icon: toRun ? <Icon name="play" /> : <StateIcon state={jobState(job, { now: Date.now() })} />,
    action: () => (toRun ? start(job) : navigate(jobAddress(job.name))),
    isWrite: !!toRun,
  }));
  if (owned > 0 && jobs.length === 0)
    found.push({
      key: 'owner',
      text: `Jobs owned by ${owner}`,
      note: formatCount(owned),
      icon: <Icon name="jobs" />,
      action: () => navigate(filterAddress({ owner })),
    });
  const openJob = useOpenJob();
  const named = openJob && isRunNumber(text) ? { job: openJob, run: text.trim() } : parseRunId(text);
  if (named)
    found.unshift({
      key: 'run',
      text: `Open run ${named.run}`,
      note: named.job,
      icon: <Icon name="runs" />,
      action: () => navigate(groupAddress(named.job, named.run)),
    });
  const entries = text ? [...found, ...commands] : [...commands.slice(0, 9), ...found.slice(0, 4)];
  const index = Math.min(chosen, entries.length - 1);
  const block = writeBlock.use();
  const isBlocked = (entry?: Entry) => !!entry?.isWrite && !!block;
  const choose = (entry?: Entry) => {
    if (isBlocked(entry)) return;
    onClose();
    entry?.action();
  };

  useEffect(() => {
    document.getElementById(`palette-${index}`)?.scrollIntoView({ block: 'nearest' });
  }, [index]);

  useEffect(() => {
    if (!hasEntered || isSearching) return;
    setHasEntered(false);
    choose(entries[0]);
  });

  const onKeyDown = (event: React.KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) {
      event.preventDefault();
      setChosen((index + step + entries.length) % Math.max(1, entries.length));
    } else if (event.key === 'Enter') {
      event.preventDefault();
      // The first entry is not known until the search has finished.
      if (isSearching && index <= 0) setHasEntered(true);
      else choose(entries[index]);
    }
  };
  return (
    <Dialog title="Search and commands" bare onClose={onClose}>
      <div className="palette">
        <div className="palette-input">
          <Icon name="search" />
          <input
            data-focus
            role="combobox"
            aria-expanded="true"
            aria-controls="palette-list"
            aria-activedescendant={entries.length > 0 ? `palette-${index}` : undefined}
            aria-label="Search jobs and commands"
            placeholder="Search jobs, pages and commands, or paste a run"
            value={text}
            onChange={(event) => {
              setText(event.target.value);
              setChosen(0);
              setHasEntered(false);
            }}
            onKeyDown={onKeyDown}
          />
          <kbd>Esc</kbd>
        </div>
        <ul id="palette-list" role="listbox" aria-label="Results">
          {entries.map((entry, i) => (
            <li
              key={entry.key}
              id={`palette-${i}`}
              role="option"
              aria-selected={i === index}
              onMouseMove={() => setChosen(i)}
              aria-disabled={isBlocked(entry)}
              onClick={() => choose(entry)}
            >
              {entry.icon}
              <span>{entry.text}</span>
              <small>{isBlocked(entry) ? block : entry.note}</small>
            </li>
          ))}
          {entries.length === 0 && (
            <li role="option" aria-selected="false" className="soft">
              {isSearching ? 'Searching …' : 'No results.'}
            </li>
          )}
        </ul>
      </div>
    </Dialog>
  );
}
