// Keeps what is shown up to date: by the server's events where it has them, by polling where not.
//
// States: `live` events arrive; `polling` the server answers, without events; `lost` it does not answer.
import { useEffect, useSyncExternalStore } from 'react';
import { type QueryClient, useQueryClient } from '@tanstack/react-query';
import { isTime } from '../lib/time';
import { getAnyway, onReached } from './client';
import { canStream, type Events, openEvents } from './events';
import { mayCall } from './permissions';
import { session } from './session';

export type Connection = 'connecting' | 'live' | 'polling' | 'lost';

const POLL_MS = 5_000;
const POLL_WHEN_LIVE_MS = 60_000; // For what has no event.
const RETRY_MS = 60_000;
const HAPPENINGS = 8;
const PROBE_MS = 2_000;
const HIDDEN_MS = 10_000; // A hidden tab gives its connection back: browsers allow six for a server.

export interface RunEvent {
  job_name: string;
  id?: string;
  reason?: string;
  count?: number;
  success?: boolean;
  http_status?: number;
  status?: string;
}
/** What a server told since the page was opened, the newest first. */
export interface Happening extends RunEvent {
  key: number;
  kind: string;
  at: string;
}

let connection: Connection = 'connecting';
let since = Date.now();
let happenings: Happening[] = [];
let lastKey = 0;
let isTelling = false;
const listeners = new Set<() => void>();

function notify() {
  for (const listener of listeners) listener();
}

/** Thousands of runs a minute do not draw the page thousands of times. */
function tellLater() {
  if (isTelling) return;
  isTelling = true;
  setTimeout(() => {
    isTelling = false;
    notify();
  }, 500);
}

function set(next: Connection) {
  if (next === connection) return;
  connection = next;
  since = Date.now();
  notify();
}

const subscribe = (listener: () => void) => {
  listeners.add(listener);
  return () => void listeners.delete(listener);
};
export const useConnection = () => useSyncExternalStore(subscribe, () => connection);
export const useHappenings = () => useSyncExternalStore(subscribe, () => happenings);
export const connectionSince = () => since;
export const pollInterval = () => (connection === 'live' ? POLL_WHEN_LIVE_MS : POLL_MS);

/** What is out of date after an event; a name ends the list of keys that concern one job. */
export function staleKeys(kind: string, event: { name?: string; job_name?: string }): unknown[][] {
  const name = event.job_name ?? event.name ?? '';
  switch (kind) {
    case 'job':
      return [['jobs'], ['job', name], ['resumable', name]];
    case 'run_waiting':
      return [['slots'], ['recent-runs'], ['ledger', name]];
    case 'run_started':
      return [
        ['slots'],
        ['busy'],
        ['job', name],
        ['pipelines'],
        ['recent-runs'],
        ['executions', name],
        ['ledger', name],
      ];
    case 'run_finished':
      return [
        ['busy'],
        ['jobs'],
        ['job', name],
        ['recent-runs'],
        ['executions', name],
        ['ledger', name],
        ['stats'],
        ['pipelines'],
        ['resumable', name],
        ['slots'],
      ];
    case 'run_skipped':
      return [['jobs'], ['job', name], ['ledger', name], ['pipelines'], ['resumable', name]];
    case 'pipeline':
      return [['jobs'], ['job'], ['pipelines'], ['resumable']];
    case 'run_too_long':
      return []; // The run goes on.
    case 'pause':
      return [['pause']];
    case 'leader':
    case 'member':
      return [['cluster']];
    default:
      return [[]]; // Everything.
  }
}

const DECISION_MS = 1_000; // Time for the leader to decide a scheduled time.
const LONGEST_TIMER_MS = 3_600_000;

/** Reloads a job once its `next` time has passed, because a time that waits sends no event. */
export function useReloadWhenDue(name: string, next: string | null | undefined) {
  const client = useQueryClient();
  useEffect(() => {
    if (!isTime(next)) return;
    let timer = 0;
    const reloadAfter = (shortestMs: number) => {
      const remainingMs = Date.parse(next) + DECISION_MS - Date.now();
      timer = window.setTimeout(reload, Math.max(shortestMs, Math.min(remainingMs, LONGEST_TIMER_MS)));
    };
    const reload = () => {
      for (const key of document.hidden ? [] : ['job', 'ledger'])
        void client.invalidateQueries({ queryKey: [key, name] }, { cancelRefetch: false });
      // In a pause, the time stays in the past. The longer it has, the less often the job is read.
      reloadAfter(Math.max(POLL_MS, Math.min(Date.now() - Date.parse(next), POLL_WHEN_LIVE_MS)));
    };
    reloadAfter(DECISION_MS);
    return () => clearTimeout(timer);
  }, [client, name, next]);
}

const PAUSE_MS = 400;
const LONGEST_PAUSE_MS = 20_000;
const CLUSTER_PAUSE_MS = 1_000; // It changes rarely, and then people want to know.

/** Reads anew what is stale, each key busy at most a tenth of the time however much happens. */
class Refresher {
  private isStale = new Map<string, boolean>(); // Of the keys under way.
  constructor(private readonly client: QueryClient) {}

  add(keys: unknown[][]) {
    for (const queryKey of keys) {
      const name = JSON.stringify(queryKey);
      const isUnderWay = this.isStale.has(name);
      this.isStale.set(name, true);
      if (!isUnderWay) void this.run(name, queryKey);
    }
  }

  private async run(name: string, queryKey: unknown[]) {
    while (this.isStale.get(name)) {
      this.isStale.set(name, false);
      const start = performance.now();
      await this.client.invalidateQueries({ queryKey });
      const limit = queryKey[0] === 'cluster' ? CLUSTER_PAUSE_MS : LONGEST_PAUSE_MS;
      const pause = Math.max(PAUSE_MS, Math.min(limit, 10 * (performance.now() - start)));
      await new Promise((resume) => setTimeout(resume, pause));
    }
    this.isStale.delete(name);
  }
}

const TOLD = ['run_finished', 'run_skipped', 'run_too_long'];
const KINDS = [
  'job',
  'run_waiting',
  'run_started',
  ...TOLD,
  'pipeline',
  'pause',
  'leader',
  'member',
  'reset',
];

const mayListen = () => session.get().status === 'in' && mayCall('GET /v1/events');

export function keepLive(client: QueryClient) {
  const refresher = new Refresher(client);
  let source: Events | null = null;
  let retry = 0;

  const open = async () => {
    const isStreaming = mayListen() && (await canStream()) && mayListen();
    clearTimeout(retry);
    source?.close();
    if (!isStreaming) {
      retry = window.setTimeout(open, RETRY_MS);
      return;
    }
    source = openEvents('v1/events');
    source.onopen = () => {
      set('live');
      refresher.add([[]]); // What happened before is not told.
    };
    source.onerror = () => {
      if (connection === 'live') {
        set('polling');
        refresher.add([['cluster']]); // Tells whether the server is gone as well.
      }
      // Closed for good: no such address, or a proxy's error. Everything else is repeated without us.
      if (source && source.readyState === source.CLOSED) retry = window.setTimeout(open, RETRY_MS);
    };
    for (const kind of KINDS) {
      source.addEventListener(kind, (message: MessageEvent<string>) => {
        const event = JSON.parse(message.data || '{}');
        refresher.add(staleKeys(kind, event));
        if (!TOLD.includes(kind)) return;
        happenings = [{ ...event, kind, key: ++lastKey, at: new Date().toISOString() }, ...happenings].slice(
          0,
          HAPPENINGS,
        );
        tellLater();
      });
    }
  };

  const probe = () => {
    if (connection !== 'lost') return;
    void getAnyway('health/live').catch(() => window.setTimeout(probe, PROBE_MS));
  };
  onReached((isReached) => {
    if (!isReached) {
      if (connection !== 'lost') window.setTimeout(probe, PROBE_MS);
      set('lost');
    } else if (connection === 'lost') {
      set('polling');
      void open();
      refresher.add([[]]);
    } else if (connection === 'connecting') set('polling');
  });

  let hide = 0;
  document.addEventListener('visibilitychange', () => {
    clearTimeout(hide);
    if (document.hidden) {
      hide = window.setTimeout(() => {
        clearTimeout(retry);
        source?.close();
        source = null;
      }, HIDDEN_MS);
    } else if (!source) void open();
  });
  let wasAllowed = false;
  session.subscribe(() => {
    if (wasAllowed === mayListen()) return;
    wasAllowed = !wasAllowed;
    void open();
  });
}
