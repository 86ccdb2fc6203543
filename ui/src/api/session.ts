// Who is signed in. Dkron's own credentials are in a cookie that scripts cannot read, so only the
// server can tell.
import { recall, forget, remember } from '../lib/storage';
import { makeStore } from '../lib/store';
import type { WriteRule } from '../lib/usable';
import { ApiError, get, onDenied, post } from './client';
import { setToken } from './token';

export interface Methods {
  token: boolean;
  password: boolean;
  oidc_url: string;
  has_credentials: boolean;
}

export interface Self {
  name: string;
  admin: boolean;
  policies: string[];
  expire_time: string | null;
  routes: string[]; // "GET /v1/jobs/:job"
  write_rules?: WriteRule[];
}

interface Session {
  status: 'loading' | 'in' | 'out';
  methods?: Methods; // Absent if a proxy wants a token of its own first.
  self?: Self; // Absent without ACLs: everything is allowed.
  hasEnded?: boolean;
}

export const session = makeStore<Session>({ status: 'loading' });

const REFRESH_MS = 60_000;
const DENIED_REFRESH_MS = 2_000;
const RETURN_KEY = 'dkron.return';
let loadedAt = -Infinity;
let round = 0;

/** `wasRefused`: a request has just failed with 401, so only the way to sign in is looked up. */
export async function loadSession(wasRefused = false) {
  const mine = ++round;
  loadedAt = performance.now();
  let { methods, self } = session.get();
  let isOut = wasRefused;
  try {
    methods = await get<Methods>('v1/auth/methods');
    isOut ||= methods.token && !methods.has_credentials;
    self = methods.token && !isOut ? await get<Self>('v1/acl/self') : undefined;
  } catch (error) {
    // After other errors the pages say what is wrong.
    isOut ||= error instanceof ApiError && [401, 429].includes(error.status);
  }
  if (mine !== round) return;
  const hasEnded = isOut && (!!session.get().self || methods?.has_credentials);
  session.set({ status: isOut ? 'out' : 'in', methods, self, hasEnded });
}

export function startSession() {
  const place = recall(RETURN_KEY);
  forget(RETURN_KEY);
  if (place && !window.location.hash) {
    window.history.replaceState(null, '', place);
    window.dispatchEvent(new PopStateEvent('popstate')); // Applies the view.
  }

  onDenied((status) => {
    if (session.get().status !== 'in') return;
    if (status === 401) {
      session.set({ ...session.get(), status: 'loading' });
      void loadSession(true);
    } else if (performance.now() - loadedAt > DENIED_REFRESH_MS) void loadSession(); // A policy may have changed.
  });
  window.setInterval(() => {
    if (session.get().status === 'in' && session.get().methods?.token !== false) void loadSession();
  }, REFRESH_MS);
  void loadSession();
}

/** The cookie's path includes the prefix that a proxy adds. */
const cookiePath = () => new URL('../', window.location.href).pathname;

/** Reloads, so that nothing stays of what the previous user has read. */
export async function signIn(credentials: { token: string } | { username: string; password: string }) {
  await post('v1/auth/login', { ...credentials, path: cookiePath() });
  setToken('');
  window.location.reload();
}

export function startSingleSignOn(url: string) {
  remember(RETURN_KEY, window.location.search + window.location.hash);
  setToken('');
  window.location.assign(url);
}

/** The cookie is deleted even if the session cannot be revoked. The user must learn of that. */
export async function signOut() {
  if (session.get().self) await post('v1/auth/logout', { path: cookiePath() });
  setToken('');
  window.location.reload();
}
