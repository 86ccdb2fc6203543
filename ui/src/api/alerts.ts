// Destinations, their open incidents, and silences.
import { useQuery } from '@tanstack/react-query';
import { get, isMissing } from './client';
import type { Schemas } from './types';

export type Destination = Schemas['Destination'];
export type DestinationSettings = Schemas['DestinationSettings'];
export type Incident = Schemas['Incident'];
export type Silence = Schemas['Silence'];

const POLL_MS = 5_000; // No event reports a change to these lists.

const useList = <Row>(name: string) =>
  useQuery({
    queryKey: ['alerts', name],
    queryFn: ({ signal }) => get<Row[]>(`v1/${name}`, signal),
    refetchInterval: ({ state }) => !isMissing(state.error) && POLL_MS,
  });

export const useDestinations = () => useList<Destination>('destinations');
export const useIncidents = () => useList<Incident>('incidents');
export const useSilences = () => useList<Silence>('silences');

export const destinationPath = (name: string) => `v1/destinations/${encodeURIComponent(name)}`;
