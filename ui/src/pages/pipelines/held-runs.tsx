// After a hold has ended, offers to resume the pipeline runs that it stopped.
import { change, get, jobPath } from '../../api/client';
import { pipelinePath, type PipelineRun } from '../../api/history';
import { readOwed } from '../../api/owed';
import { mayOnJob } from '../../api/permissions';
import { countOf } from '../../lib/count';
import { isResumable } from '../../lib/pipeline';
import { messageOf } from '../../parts/actions';
import { ask, tell } from '../../parts/overlay';
import { askFinish } from '../../parts/owed-dialogs';
import { ShortList } from '../../parts/short-list';
import { Moment } from '../../parts/time';

const describe = (count: number) => countOf(count, 'pipeline run', 'pipeline runs');

export async function offerHeldRuns(job: string) {
  if (!(await mayOnJob(job, 'run'))) return;
  const listed = await get<PipelineRun[]>(jobPath(job, '/pipeline-runs?held=true&limit=100&consistent=true'));
  // The list of owed work has all such runs, and the leader resumes them in turn.
  const [owed] = listed.length > 0 ? (await readOwed({ job, limit: '1' })).entries : [];
  if (owed && (await mayOnJob(owed.job, 'run'))) return askFinish(job);
  const runs = listed.filter(isResumable).reverse();
  const text = (
    <div className="stack">
      <p>The hold stopped these runs at {job}. Resuming starts their unsuccessful steps, oldest run first.</p>
      <ShortList items={runs}>
        {(run) => (
          <>
            {run.job}, <Moment at={run.scheduled_at ?? run.started_at} />
          </>
        )}
      </ShortList>
    </div>
  );
  if (
    runs.length === 0 ||
    !(await ask({ title: `Resume ${describe(runs.length)}?`, text, action: 'Resume' }))
  )
    return;
  const errors: string[] = [];
  for (const run of runs)
    await change('POST', `${pipelinePath(job, run.id)}/resume`).catch((error) =>
      errors.push(messageOf(error)),
    );
  const rest =
    errors.length > 0
      ? ` ${errors.length} could not be resumed: ${errors[0]}. To resume them in turn, run: dkron job release ${job} --resume`
      : '';
  tell(`Resumed ${describe(runs.length - errors.length)}.${rest}`, errors.length > 0);
}
