// Pools, and the attempts that wait for a slot.
import { useQuery } from '@tanstack/react-query';
import { get, getPage } from './client';
import { pollInterval } from './live';
import type { Schemas } from './types';

export type Pool = Schemas['Pool'];
export type WaitingAttempt = Schemas['WaitingAttempt'];

const POLL_MS = 5_000; // No event reports a changed pool, or a changed reason to wait.

export const usePools = () =>
  useQuery({
    queryKey: ['slots', 'pools'],
    queryFn: ({ signal }) => get<Pool[]>('v1/pools', signal),
    refetchInterval: POLL_MS,
  });

/** The first 100, and their total. */
export const useWaiting = (filter: { job?: string; pool?: string }) =>
  useQuery({
    queryKey: filter.job ? ['ledger', filter.job, 'waiting'] : ['slots', filter],
    queryFn: ({ signal }) => getPage<WaitingAttempt>(`v1/waiting?${new URLSearchParams(filter)}`, signal),
    refetchInterval: ({ state }) => (state.data?.total ? POLL_MS : pollInterval()),
  });
