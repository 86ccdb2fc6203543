// The token that a proxy in front of the server wants. It ends with the tab unless one asked to stay
// signed in. Dkron's own tokens are never stored here; see session.ts.
import { forget, forgetAlways, recall, recallAlways, remember, rememberAlways } from '../lib/storage';
import { makeStore } from '../lib/store';

const KEY = 'dkron.token';

const token = makeStore(recall(KEY) ?? recallAlways(KEY) ?? '');

export const useToken = token.use;

export const bearer = (value = token.get()): Record<string, string> =>
  value ? { Authorization: `Bearer ${value}` } : {};

export function setToken(value: string, stays = false) {
  forget(KEY);
  forgetAlways(KEY);
  if (value) (stays ? rememberAlways : remember)(KEY, value);
  token.set(value);
}
