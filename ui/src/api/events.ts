// Streams of events. The browser's own EventSource sends no headers, and so no token.
import { EventSource } from 'eventsource';
import { address, commonHeaders, noteStatus } from './client';

export const openEvents = (path: string) =>
  new EventSource(address(path), {
    fetch: async (url, init) => {
      const headers = { ...init.headers, ...commonHeaders() };
      const response = await fetch(url, { ...init, headers });
      noteStatus(response.status, headers);
      return response;
    },
  });
export type Events = ReturnType<typeof openEvents>;

// The probe ends a second after its first event. A proxy that buffers delivers both together.
const PROBE_GAP_MS = 400;
// A busy browser can also see both together, so only repeated failures are final.
const PROBE_ATTEMPTS = 3;
const PROBE_RETRY_MS = 3000;
let probe: Promise<boolean> | undefined;

const runProbe = (attempt: number) =>
  new Promise<boolean>((resolve) => {
    const source = openEvents('v1/events?probe=true');
    let timer = 0;
    const close = () => {
      clearTimeout(timer);
      source.close();
    };
    const finish = (result: boolean) => {
      close();
      resolve(result);
    };
    source.addEventListener('probe', () => (timer = window.setTimeout(() => finish(true), PROBE_GAP_MS)));
    source.addEventListener('end', () => {
      if (attempt === PROBE_ATTEMPTS) return finish(false);
      close();
      setTimeout(() => resolve(runProbe(attempt + 1)), PROBE_RETRY_MS);
    });
    source.onerror = () => {
      probe = undefined;
      finish(false);
    };
  });

/** Whether events arrive as they are sent. An endless stream would block a proxy that buffers. */
export const canStream = () => (probe ??= runProbe(1));
