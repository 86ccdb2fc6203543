// The same action on many jobs, a few at a time, with one summary at the end.
import { formatCount } from '../lib/count';
import { allJobs, change, jobPath } from '../api/client';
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

export interface Summary {
  text: string;
  isError: boolean;
}

export async function runBulk(
  action: BulkAction,
  names: string[],
  onProgress: (done: number) => void,
  signal: AbortSignal,
): Promise<Summary> {
  const failures: string[] = [];
  let next = 0;
  let done = 0;
  const work = async () => {
    while (next < names.length && !signal.aborted) {
      const name = names[next++]!;
      try {
        await CALLS[action](name);
      } catch (error) {
        failures.push(`${name} (${messageOf(error)})`);
      }
      onProgress(++done);
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, work));
  const good = done - failures.length;
  const parts = [`${formatCount(good)} ${good === 1 ? 'job was' : 'jobs were'} ${DONE[action]}`];
  if (done < names.length) parts.push(`${formatCount(names.length - done)} skipped`);
  if (failures.length > 0) {
    const more = failures.length > 3 ? ` and ${failures.length - 3} more` : '';
    parts.push(`${failures.length} failed: ${failures.slice(0, 3).join(', ')}${more}`);
  }
  return { text: `${parts.join('; ')}.`, isError: failures.length > 0 };
}
