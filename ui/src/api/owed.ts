// Owed work: scheduled times that should have succeeded.
import { useInfiniteQuery } from '@tanstack/react-query';
import { get } from './client';
import { pollInterval } from './live';
import { useMayOnJob } from './permissions';
import type { Schemas } from './types';

export type OwedEntry = Schemas['OwedEntry'];
export type OwedGroup = Schemas['OwedGroup'];
export type OwedRequest = Schemas['OwedRequest'];
type OwedList = Schemas['OwedList'];

const PAGE = '10';
const POLL_MS = 2_000; // A step gets no event when the entries of its root change.

export const readOwed = (search: Record<string, string>, signal?: AbortSignal) =>
  get<OwedList>(`v1/owed?${new URLSearchParams(search)}`, signal);

/** What a job or step owes, oldest first, and its marks and dismissals. */
export function useOwed(job: string) {
  const query = useInfiniteQuery({
    queryKey: ['job', job, 'owed'],
    queryFn: ({ pageParam: after, signal }) =>
      readOwed({ job, limit: PAGE, ...(after && { after }) }, signal),
    initialPageParam: '',
    getNextPageParam: (page) => page.next,
    refetchInterval: ({ state: { data } }) =>
      data?.pages[0]?.entries.length ? POLL_MS * data.pages.length : pollInterval(),
  });
  const pages = query.data?.pages ?? [];
  const entries = pages.flatMap((page) => page.entries);
  // The times of a step belong to its root.
  const mayChange = [useMayOnJob(job), useMayOnJob(entries[0]?.job ?? job)].every((may) => may('run'));
  return { query, entries, mayChange, closed: pages[0]?.closed ?? [], isHidden: !!pages[0]?.has_hidden_root };
}
