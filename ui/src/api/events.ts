// Streams of events. The browser's own EventSource sends no headers, and so no token.
import { EventSource } from 'eventsource';
import { address } from './client';
import { bearer } from './token';

export const openEvents = (path: string) =>
  new EventSource(address(path), {
    fetch: (url, init) => fetch(url, { ...init, headers: { ...init.headers, ...bearer() } }),
  });
export type Events = ReturnType<typeof openEvents>;

// The probe ends a second after its first event. A proxy that buffers delivers both together.
const PROBE_GAP_MS = 400;
let probe: Promise<boolean> | undefined;

/** Whether events arrive as they are sent. An endless stream would block a proxy that buffers. */
export const canStream = () =>
  (probe ??= new Promise((resolve) => {
    const source = openEvents('v1/events?probe=true');
    const finish = (result: boolean) => {
      source.close();
      resolve(result);
    };
    source.addEventListener('probe', () => setTimeout(() => resolve(true), PROBE_GAP_MS));
    source.addEventListener('end', () => finish(false));
    source.addEventListener('leader', () => finish(true)); // An older server sends real events.
    source.onerror = () => {
      probe = undefined;
      finish(false);
    };
  }));
