// Whether each scheduled time of a job must succeed, or only the latest.
import { queryOptions, useQuery } from '@tanstack/react-query';
import type { AttentionList } from '../../api/attention';
import { get } from '../../api/client';
import type { Draft, Put } from '../../lib/draft';
import { hasOwnTimes, mustSucceed, suggestsEach } from '../../lib/must-succeed';
import { Select } from '../../parts/fields';

/** Whether the cluster has version 11, which this field, `on_no_node` and `on_closed` need. A token for jobs may not read the cluster version. */
export const tracksOwedQuery = queryOptions({
  queryKey: ['tracks-owed'],
  queryFn: async ({ signal }) => !!(await get<AttentionList>('v1/attention?limit=1', signal)).owed,
  staleTime: ({ state }) => (state.data ? Infinity : 0), // The version never decreases.
});

const HINTS = {
  each: 'A time that fails or is missed stays owed until you finish, mark or dismiss it.',
  latest: 'A later success makes up for times that failed or were missed.',
};

export function MustSucceed({ draft, put, suggests }: { draft: Draft; put: Put; suggests: boolean }) {
  const isSupported = useQuery(tracksOwedQuery).data;
  const isSuggested = suggests && suggestsEach(draft);
  const isOffered = isSupported && hasOwnTimes(draft);
  if (!isOffered && !draft.must_succeed) return null;
  const unset = isSuggested ? 'each' : mustSucceed({ missed_runs: draft.missed_runs });
  return (
    <Select
      label="Must succeed"
      value={draft.must_succeed ?? ''}
      onChange={(must_succeed) => put({ must_succeed })}
      options={[
        ['', `${isSuggested ? 'Suggested' : 'Default'}: ${unset}`],
        ['each', 'Each: every scheduled time'],
        ['latest', 'Latest: only the most recent time'],
      ]}
      hint={
        <>
          {isSuggested &&
            !draft.must_succeed &&
            '“Each” was chosen because the job uses its scheduled time. '}
          {HINTS[draft.must_succeed || unset]}
        </>
      }
    />
  );
}
