// The destinations that a job names, and the warning that its failures would reach nobody.
import { useEffect, useState } from 'react';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { Link } from 'react-router';
import { useDestinations } from '../../api/alerts';
import { post } from '../../api/client';
import { mayCall, mayOnJob } from '../../api/permissions';
import type { ResponseOf } from '../../api/types';
import { type Draft, listOf, type Put } from '../../lib/draft';
import { Several } from '../../parts/fields';

const TYPING_MS = 500;

export function DestinationChoice({ draft, put }: { draft: Draft; put: Put }) {
  const chosen = listOf(draft.notify);
  // The job can name destinations that were deleted, or that the user may not read.
  const [original] = useState(chosen);
  const listed = useDestinations().data?.map(({ name }) => name) ?? [];
  const names = [...new Set([...listed, ...original, ...chosen])];
  if (names.length === 0) return null;
  return (
    <Several
      label="Destinations"
      value={chosen}
      options={names.map((name) => [name, name])}
      onChange={(notify) => put({ notify })}
      hint="They get this job’s alerts, in addition to the destinations that select it by name."
    />
  );
}

/** It is only advice, so any error counts as no: the draft may be incomplete. */
async function notifiesNobody(body: string): Promise<boolean> {
  try {
    const { name } = JSON.parse(body) as Draft;
    if (!name || !mayCall('POST /v1/notifications/recipients') || !(await mayOnJob(name, 'read')))
      return false;
    return (await post<ResponseOf<'findRecipients'>>('v1/notifications/recipients', body)).notifies_nobody;
  } catch {
    return false;
  }
}

export function NobodyWarning({ draft }: { draft: Draft }) {
  const wanted = JSON.stringify(draft);
  const [body, setBody] = useState(wanted);
  useEffect(() => {
    const timer = setTimeout(() => setBody(wanted), TYPING_MS);
    return () => clearTimeout(timer);
  }, [wanted]);
  const { data } = useQuery({
    queryKey: ['alerts', 'recipients', body],
    queryFn: () => notifiesNobody(body),
    placeholderData: keepPreviousData,
    refetchInterval: false,
  });
  if (!data) return null;
  return (
    <p className="notice warning" role="status">
      <span>
        <strong>This job notifies nobody</strong> when it fails. Choose a destination under “Notifications and
        deadline”, or <Link to="/alerts">add one</Link>.
      </span>
    </p>
  );
}
