// Opens the dialogs for owed work. They outlive their buttons, which disappear with the entry.
import { makeStore } from '../lib/store';
import type { OwedChange } from '../pages/owed/change-dialog';
import type { TimeToMark } from '../pages/owed/mark-dialog';
import { later } from './later';

const ChangeDialog = later(() => import('../pages/owed/change-dialog'));
const MarkDialog = later(() => import('../pages/owed/mark-dialog'));

const asked = makeStore<OwedChange | TimeToMark | null>(null);
const close = () => asked.set(null);

export const askOwed = (what: OwedChange | TimeToMark) => asked.set(what);
export const askFinish = (job: string) => askOwed({ verb: 'finish', request: { jobs: [job] } });

export function OwedDialogs() {
  const what = asked.use();
  if (!what) return null;
  return what.verb === 'mark' ? (
    <MarkDialog {...what} onClose={close} />
  ) : (
    <ChangeDialog {...what} onClose={close} />
  );
}
