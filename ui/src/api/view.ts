// The view: a job filter that applies to every page. It precedes the "#" in the URL, so every link keeps it.
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { type Filter, parseFilterText } from '../lib/filter';
import { makeStore } from '../lib/store';
import { get } from './client';
import type { Job } from './types';

const NAMES_PER_REQUEST = 40; // Keeps the URL short enough for proxies.

const read = () => new URLSearchParams(window.location.search).get('view') ?? '';
const view = makeStore(read());
window.addEventListener('popstate', () => view.set(read()));

export const useViewText = view.use;
export const useView = () => parseFilterText(view.use());

export function setView(text: string) {
  const url = new URL(window.location.href);
  url.search = text && String(new URLSearchParams({ view: text }));
  window.history.pushState(window.history.state, '', url);
  view.set(text);
}

/** Narrows a list that the server cannot filter. The result is undefined until it is known. */
export function useInView<Row extends { job_name: string }>(
  rows?: Row[],
  filter: Filter = {},
): Row[] | undefined {
  const search = String(new URLSearchParams({ ...useView(), ...filter }));
  const names = search ? [...new Set(rows?.map((row) => row.job_name))].sort() : [];
  const { data } = useQuery({
    queryKey: ['in-view', search, names],
    queryFn: async ({ signal }) => {
      const found = new Set<string>();
      for (let i = 0; i < names.length; i += NAMES_PER_REQUEST) {
        const ids = new URLSearchParams(names.slice(i, i + NAMES_PER_REQUEST).map((name) => ['id', name]));
        for (const job of await get<Job[]>(`v1/jobs?${search}&${ids}`, signal)) found.add(job.name);
      }
      return found;
    },
    enabled: !!search && !!rows,
    placeholderData: keepPreviousData,
  });
  return search ? data && rows?.filter((row) => data.has(row.job_name)) : rows;
}
