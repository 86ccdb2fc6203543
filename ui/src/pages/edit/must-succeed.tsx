// Whether each scheduled time of a job must succeed, or only the latest.
import type { Draft, Put } from '../../lib/draft';
import { hasOwnTimes, mustSucceed } from '../../lib/must-succeed';
import { Select } from '../../parts/fields';

const HINTS = {
  each: 'A time that fails or is missed stays owed until you finish, mark or dismiss it.',
  latest: 'A later success makes up for times that failed or were missed.',
};

export function MustSucceed({ draft, put }: { draft: Draft; put: Put }) {
  if (!hasOwnTimes(draft) && !draft.must_succeed) return null;
  const unset = mustSucceed({ ...draft, must_succeed: undefined });
  return (
    <Select
      label="Must succeed"
      value={draft.must_succeed ?? ''}
      onChange={(must_succeed) => put({ must_succeed })}
      options={[
        ['', `Default: ${unset}`],
        ['each', 'Each: every scheduled time'],
        ['latest', 'Latest: only the most recent time'],
      ]}
      hint={HINTS[draft.must_succeed || unset]}
    />
  );
}
