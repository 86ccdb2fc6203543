// The same action on many jobs, with one summary at the end.
import { countOf, formatCount } from '../lib/count';
import { allJobs, change, jobPath } from '../api/client';
import type { Schemas } from '../api/types';
import { messageOf } from './actions';

export type BulkAction = 'run' | 'enable' | 'disable' | 'delete';

const AT_ONCE = 4;

const CALLS: Record<BulkAction, (name: string) => Promise<unknown>> = {
  run: (name) => change('POST', jobPath(name, '/run')),
  enable: (name) => change('POST', jobPath(name, '/toggle?disabled=false')),
  disable: (name) => change('POST', jobPath(name, '/toggle?disabled=true')),
  delete: (name) => change('DELETE', jobPath(name)),
};

const DONE: Record<BulkAction, string> = {
  run: 'started',
  enable: 'enabled',
  disable: 'disabled',
  delete: 'deleted',
};

/** The names of all jobs that match, in the order of the names, which no action changes. */
export async function namesOf(search: string): Promise<string[]> {
  const names: string[] = [];
  for await (const job of allJobs(`${search}&_sort=name&_order=ASC`)) names.push(job.name);
  return names;
}

/** What the user confirms, and how to carry it out. */
export interface Plan {
  count: number;
  sample: string[];
  warning?: string;
  run(onProgress: (done: number) => void, signal: AbortSignal): Promise<{ text: string; isError: boolean }>;
}

class Tally {
  succeeded = 0;
  unchanged = 0;
  failures: string[] = [];
  stopped = '';

  done = () => this.succeeded + this.unchanged + this.failures.length;

  summary(action: BulkAction, count: number) {
    const { failures, stopped } = this;
    const parts = [`${countOf(this.succeeded, 'job was', 'jobs were')} ${DONE[action]}`];
    if (this.unchanged > 0) parts.push(`${formatCount(this.unchanged)} needed no change`);
    if (!stopped && this.done() < count) parts.push(`${formatCount(count - this.done())} skipped`);
    if (failures.length > 0) {
      const more = failures.length > 3 ? ` and ${failures.length - 3} more` : '';
      parts.push(`${failures.length} failed: ${failures.slice(0, 3).join(', ')}${more}`);
    }
    if (stopped) parts.push(`the action stopped: ${stopped}`);
    return { text: `${parts.join('; ')}.`, isError: failures.length > 0 || !!stopped };
  }
}

export const planByName = (action: BulkAction, names: string[]): Plan => ({
  count: names.length,
  sample: names,
  async run(onProgress, signal) {
    const tally = new Tally();
    let next = 0;
    const work = async () => {
      while (next < names.length && !signal.aborted) {
        const name = names[next++]!;
        try {
          await CALLS[action](name);
          tally.succeeded++;
        } catch (error) {
          tally.failures.push(`${name} (${messageOf(error)})`);
        }
        onProgress(tally.done());
      }
    };
    await Promise.all(Array.from({ length: AT_ONCE }, work));
    return tally.summary(action, names.length);
  },
});

/** The server selects the jobs, and refuses if their number has changed since the dry run. */
export async function planByFilter(action: BulkAction, search: string): Promise<Plan> {
  const send = (rest: string) =>
    change<Schemas['BulkResult']>('POST', `v1/bulk/jobs/${action}?${search || 'all=true'}&${rest}`);
  const { value, warning } = await send('dry_run=true');
  const { matched: count, sample } = value;
  const run: Plan['run'] = async (onProgress, signal) => {
    const tally = new Tally();
    try {
      for (let rest = `expect=${count}`; rest && !tally.stopped && !signal.aborted;) {
        const { value: part } = await send(rest);
        tally.succeeded += part.succeeded;
        tally.unchanged += part.unchanged;
        tally.failures.push(...part.errors.map(({ job, error }) => `${job} (${error})`));
        tally.stopped = part.stopped;
        onProgress(tally.done());
        rest = part.remaining > 0 ? `cursor=${encodeURIComponent(part.cursor)}` : '';
      }
    } catch (error) {
      if (tally.done() === 0) throw error;
      tally.stopped = messageOf(error);
    }
    return tally.summary(action, count);
  };
  return { count, sample, warning, run };
}
