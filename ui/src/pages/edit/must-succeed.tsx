// Whether each scheduled time of a job must succeed, or only the latest.
import type { Draft, Put } from '../../lib/draft';
import { hasOwnTimes, mustSucceed, suggestsEach } from '../../lib/must-succeed';
import { Select } from '../../parts/fields';

const HINTS = {
  each: 'A time that fails or is missed stays owed until you finish, mark or dismiss it.',
  latest: 'A later success makes up for times that failed or were missed.',
};

export function MustSucceed({ draft, put, suggests }: { draft: Draft; put: Put; suggests: boolean }) {
  const isSuggested = suggests && suggestsEach(draft);
  if (!hasOwnTimes(draft) && !draft.must_succeed) return null;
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
