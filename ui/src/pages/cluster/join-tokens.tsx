// The tokens with which nodes join a cluster that has managed credentials.
import { useState } from 'react';
import { useQuery } from '@tanstack/react-query';
import { ApiError, change, get, isMissing } from '../../api/client';
import type { ResponseOf, StringMap } from '../../api/types';
import { formatCount } from '../../lib/count';
import { useActions } from '../../parts/actions';
import { Moment } from '../../parts/time';
import { WriteButton } from '../../parts/write-button';
import { Listing, RowButton } from '../security/parts';
import { AddNode } from './add-node';

const REFRESH_MS = 5_000;
const STATES = { expired: 'Expired', used: 'Used up', void: 'Ended by a recovery' };

const formatTags = (tags: StringMap) =>
  Object.entries(tags)
    .map((tag) => tag.join('='))
    .join(', ');

/** Null on a cluster without managed credentials. */
const listTokens = () =>
  get<ResponseOf<'listJoinTokens'>>('v1/join-tokens').catch((error) => {
    if (isMissing(error) || (error instanceof ApiError && error.status === 409)) return null;
    throw error;
  });

export default function JoinTokens() {
  const [isAdding, setAdding] = useState(false);
  const { confirmed } = useActions();
  const { data, error } = useQuery({
    queryKey: ['join-tokens'],
    queryFn: listTokens,
    refetchInterval: (query) => query.state.data !== null && REFRESH_MS,
  });
  if (!data) return null;
  const revoke = (id: string) =>
    confirmed(
      `Revoke the join token ${id}?`,
      'No more nodes can join with it. Those that have joined stay in the cluster.',
      'Revoke token',
      () => change('DELETE', `v1/join-tokens/${encodeURIComponent(id)}`),
      'The join token was revoked.',
      'The join token was not revoked:',
    );
  return (
    <Listing
      title="Join tokens"
      action={
        <WriteButton className="primary" onClick={() => setAdding(true)}>
          Add a node
        </WriteButton>
      }
      rows={data}
      error={error}
      empty="There are no join tokens."
      columns={[
        ['ID', (token) => <code>{token.id}</code>],
        ['Role', (token) => token.role],
        ['Tags', (token) => formatTags(token.tags) || '–'],
        ['Used', (token) => `${formatCount(token.used)} of ${formatCount(token.uses)}`],
        ['Created by', (token) => token.created_by],
        [
          'Expires',
          (token) => (token.state === 'valid' ? <Moment at={token.expires_at} /> : STATES[token.state]),
        ],
        ['', ({ id }) => <RowButton text="Revoke" name={id} isDangerous onClick={() => void revoke(id)} />],
      ]}
    >
      {isAdding && <AddNode onClose={() => setAdding(false)} />}
    </Listing>
  );
}
