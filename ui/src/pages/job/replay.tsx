// Asks before a replay that the server warns about, or that would repeat work that has succeeded.
import { ApiError, get, jobPath } from '../../api/client';
import type { ResponseOf } from '../../api/types';
import { ask } from '../../parts/overlay';
import { withCode } from '../../parts/with-code';

const askReplay = (job: string, notes: string[], repeatsWork: boolean) =>
  ask({
    title: `Replay ${job}?`,
    text: notes.map((note) => (
      <p key={note} className="note">
        {withCode(note)}
      </p>
    )),
    action: repeatsWork ? 'Replay anyway' : 'Replay',
    isDangerous: repeatsWork,
  });

/** `start` posts to a path below the job. The result is null if the user goes back. */
export async function replayAfterAsking<T>(job: string, id: string, start: (path: string) => Promise<T>) {
  const path = `/executions/${encodeURIComponent(id)}/replay`;
  const confirm = async (notes: string[]) =>
    (await askReplay(job, notes, true)) ? start(`${path}?confirm=true`) : null;
  const { warnings, refusal, needs_confirmation } = await get<ResponseOf<'previewReplay'>>(
    jobPath(job, path),
  );
  if (needs_confirmation) return confirm(refusal ? [refusal, ...warnings] : warnings);
  if (warnings.length > 0 && !(await askReplay(job, warnings, false))) return null;
  try {
    return await start(path);
  } catch (error) {
    // Somebody else finished the work after the preview.
    if (error instanceof ApiError && error.detail === 'already_succeeded') return confirm([error.message]);
    throw error;
  }
}
