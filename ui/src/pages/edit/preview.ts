// The next times of the job as the form would save it, and its default missed-run window.
import { usePreview } from '../../api/queries';
import { type Draft, listOf, schedulesOf } from '../../lib/draft';
import { shortDuration } from '../../lib/time';
import { withoutRefused } from '../../lib/timing';

export function useDraftPreview(draft: Draft) {
  const saved = withoutRefused(draft);
  const timed = { ...saved, only_on: listOf(draft.only_on), not_on: listOf(draft.not_on) };
  const preview = usePreview(timed, 5);
  const defaultWindow = shortDuration((schedulesOf(draft)[0] && preview.data?.missed_run_window) || '');
  return { timed, preview, defaultWindow };
}
