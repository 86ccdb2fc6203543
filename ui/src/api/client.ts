// Requests to the server that served this page. Addresses are relative, so that the page also works
// below a path that a proxy adds.

import { bearer } from './token';
import type { Job } from './types';

const ROOT = '../';

export class ApiError extends Error {
  /** `status` 0: no answer at all. */
  constructor(
    readonly status: number,
    message: string,
    readonly detail = '', // Tells apart errors of one status.
  ) {
    super(message);
  }
}

export const isMissing = (error: unknown) =>
  error instanceof ApiError && (error.status === 404 || error.status === 501);

/** Somebody else was faster than a change that named its condition. */
export const isOvertaken = (error: unknown) => error instanceof ApiError && error.status === 412;

export const needsUpgrade = (error: unknown) =>
  error instanceof ApiError && error.detail === 'cluster_version_too_low';

type Listener = (isReached: boolean) => void;
const listeners = new Set<Listener>();

/** Tells after every request whether the server was reached. */
export function onReached(listener: Listener) {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

function unreached(method = 'GET'): ApiError {
  for (const listener of listeners) listener(false);
  if (method !== 'GET') {
    return new ApiError(
      0,
      'cannot reach the server, so the outcome is unknown. Check it before you try again',
    );
  }
  return new ApiError(0, 'cannot reach the server. Check your connection and that dkron is running');
}

let denied: (status: number) => void = () => {};
/** Reports a response that may mean that the user's session or permissions have changed. */
export const onDenied = (listener: typeof denied) => void (denied = listener);

/** A response to a request from before the token was changed says nothing about this token. */
export function noteStatus(status: number, sent: Record<string, string>) {
  if ([401, 403, 429].includes(status) && sent.Authorization === bearer().Authorization) denied(status);
}

let checkRead: (path: string) => Promise<void> = async () => {};
/** `check` runs before every GET, and rejects if it must not be sent. */
export const setReadCheck = (check: typeof checkRead) => void (checkRead = check);

/** X-Requested-With keeps the browser's password dialog from covering the sign-in page. */
export const commonHeaders = () => ({ 'X-Requested-With': 'fetch', ...bearer() });

// Any server takes a change, and may read it a moment later than the leader. So for a while after one, reads
// wait until the server holds what was acknowledged before.
const CATCH_UP_MS = 2_000;
let changedAt = -Infinity;

function consistent(path: string): string {
  if (!/^v1(?!\/auth)/.test(path) || performance.now() - changedAt > CATCH_UP_MS) return path;
  return `${path}${path.includes('?') ? '&' : '?'}consistent=true`;
}

async function send(
  path: string,
  init?: Omit<RequestInit, 'headers'> & { headers?: Record<string, string> },
): Promise<Response> {
  if (!init?.method) await checkRead(path);
  let response: Response;
  const headers: Record<string, string> = {
    Accept: 'application/json',
    ...commonHeaders(),
    ...init?.headers,
  };
  try {
    response = await fetch(ROOT + path, { ...init, headers, redirect: init?.method ? 'manual' : 'follow' });
  } catch (error) {
    if (init?.signal?.aborted) throw error;
    throw unreached(init?.method);
  }
  // After a redirect, a change would arrive as a GET and seem to succeed.
  if (response.type === 'opaqueredirect')
    throw new ApiError(421, 'A proxy redirected the request, so nothing was changed. Reload the page.', '');
  // A proxy's own answer: dkron's have its name.
  if ([502, 503, 504].includes(response.status) && !response.headers.has('X-Whom'))
    throw unreached(init?.method);
  for (const listener of listeners) listener(true);
  noteStatus(response.status, headers);
  return response;
}

async function reason(response: Response): Promise<string> {
  const text = await response.text();
  try {
    return JSON.parse(text).error ?? text;
  } catch {
    return text || `${response.status} ${response.statusText}`;
  }
}

async function checked(path: string, init?: Parameters<typeof send>[1]): Promise<Response> {
  const response = await send(path, init);
  if (!response.ok) {
    const detail = response.headers.get('X-Dkron-Error-Detail') ?? '';
    throw new ApiError(response.status, await reason(response), detail);
  }
  return response;
}

export async function get<T>(path: string, signal?: AbortSignal): Promise<T> {
  return (await checked(consistent(path), { signal })).json();
}

/** With the version that a change of it can name as its condition. */
export async function getVersioned<T extends object>(
  path: string,
  signal?: AbortSignal,
): Promise<T & { etag: string }> {
  const response = await checked(consistent(path), { signal });
  return { ...(await response.json()), etag: response.headers.get('ETag') ?? '' };
}

/** Also for answers whose status is an error and whose body is data, as those of /health. */
export async function getAnyway<T>(path: string, signal?: AbortSignal): Promise<T> {
  return (await send(path, { signal })).json();
}

export async function getText(path: string, signal?: AbortSignal): Promise<string> {
  return (await checked(path, { signal, headers: { Accept: 'text/plain' } })).text();
}

export async function getBlob(path: string): Promise<Blob> {
  return (await checked(path)).blob();
}

export interface Page<T> {
  rows: T[];
  total: number;
  missing: string; // Why something may be missing; mostly empty.
}

export async function getPage<T>(path: string, signal?: AbortSignal): Promise<Page<T>> {
  const response = await checked(consistent(path), { signal });
  const rows: T[] = await response.json();
  return {
    rows,
    total: Number(response.headers.get('X-Total-Count') ?? rows.length),
    missing: response.headers.get('X-Dkron-Partial') ?? '',
  };
}

const PAGE = 1_000;

/** The jobs that match, however many. */
export async function* allJobs(search: string, signal?: AbortSignal): AsyncGenerator<Job> {
  for (let start = 0, total = 1; start < total; start += PAGE) {
    const page = await getPage<Job>(`v1/jobs?${search}&_start=${start}&_end=${start + PAGE}`, signal);
    yield* page.rows;
    total = page.rows.length > 0 ? page.total : 0;
  }
}

/** Texts and files are sent as they are. */
function encode(body: unknown): { body?: string | Blob; headers: Record<string, string> } {
  if (body === undefined) return { headers: {} };
  if (body instanceof Blob) return { body, headers: { 'Content-Type': 'application/octet-stream' } };
  const text = typeof body === 'string' ? body : JSON.stringify(body);
  return { body: text, headers: { 'Content-Type': 'application/json' } };
}

/** Gives the answer with its version, and its warning if the server had one. */
export async function change<T>(
  method: string,
  path: string,
  body?: unknown,
  condition: Record<string, string> = {},
): Promise<{ value: T; etag: string; warning: string; notice: string; group: string }> {
  const sent = encode(body);
  const response = await checked(path, { method, ...sent, headers: { ...sent.headers, ...condition } });
  changedAt = performance.now();
  const text = await response.text();
  return {
    value: text ? JSON.parse(text) : undefined,
    etag: response.headers.get('ETag') ?? '',
    warning: response.headers.get('X-Dkron-Warning') ?? '',
    notice: response.headers.get('X-Dkron-Notice') ?? '',
    group: response.headers.get('X-Dkron-Group') ?? '', // Of the run that the request started.
  };
}

/** For requests that work without a leader. After `change`, reads would wait for one. */
export async function post<T>(path: string, body?: unknown): Promise<T> {
  return (await checked(path, { method: 'POST', ...encode(body) })).json();
}

/** Whether the server knows an address; asks without doing anything. */
export async function isKnown(path: string): Promise<boolean> {
  return (await send(path, { method: 'OPTIONS' })).ok;
}

/** Whether the server answers to a token. */
export const isAccepted = async (token: string) =>
  (await send('v1/auth/methods', { headers: bearer(token) })).status !== 401;

/** Address for a link or a stream. */
export const address = (path: string) => ROOT + path;

export const jobPath = (name: string, rest = '') => `v1/jobs/${encodeURIComponent(name)}${rest}`;
