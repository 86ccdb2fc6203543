// The server's list of what needs attention, for the jobs of the current view.
import { useQuery } from '@tanstack/react-query';
import { Pace } from '../lib/pace';
import { get } from './client';
import type { Schemas } from './types';
import { useView } from './view';

export type AttentionList = Schemas['Attention'];
export type AttentionEntry = Schemas['AttentionEntry'];

const POLL_MS = 2_000; // Findings and late jobs cause no event.
const pace = new Pace(); // With millions of jobs, the list takes a while.

export function useAttention() {
  const search = new URLSearchParams(useView()).toString();
  return useQuery({
    queryKey: ['jobs', 'attention', search],
    queryFn: ({ signal }) => pace.measure(search, () => get<AttentionList>(`v1/attention?${search}`, signal)),
    refetchInterval: () => Math.max(POLL_MS, Math.min(5 * POLL_MS, pace.idleMs(search))),
  });
}
