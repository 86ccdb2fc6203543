// Resumes a paused scheduler, after showing which jobs will run.
import { useState } from 'react';
import { change } from '../api/client';
import { useScheduler } from '../api/cluster';
import { describePendingRun, describeRetryRisk } from '../lib/recovery';
import { makeStore } from '../lib/store';
import { useActions } from './actions';
import { DeadlinesAfterResume } from './deadlines';
import { DueJobs } from './due-jobs';
import { Choice } from './fields';
import { Dialog } from './overlay';
import { ShortList } from './short-list';
import { Moment } from './time';
import { WriteButton } from './write-button';

const isOpen = makeStore(false);
export const askResume = () => isOpen.set(true);
const close = () => isOpen.set(false);

function Resume() {
  const { data: status, error } = useScheduler();
  const [missed, setMissed] = useState<'policy' | 'skip'>('policy');
  const { attempt } = useActions();
  const retryRisk = status?.lacks_reports && describeRetryRisk(status.pending ?? []);
  const resume = () => {
    close();
    void attempt(
      () => change('POST', `v1/scheduler/resume?missed=${missed}`),
      'The scheduler was resumed.',
      'The scheduler was not resumed:',
    );
  };
  return (
    <Dialog title="Resume the scheduler?" onClose={close}>
      <div className="dialog-body stack">
        {status?.paused ? (
          <>
            <p>
              Paused since <Moment at={status.since} />
              {status.by && ` by ${status.by}`}.
            </p>
            <Choice
              label="Scheduled times that are due"
              value={missed}
              onChange={setMissed}
              options={[
                ['policy', 'Apply each job’s missed-run policy'],
                ['skip', 'Skip all'],
              ]}
            />
            <DueJobs jobs={status.due_jobs ?? []} skipsAll={missed === 'skip'} />
            {status.pending && (
              <section>
                <h3>Runs that wait, and start with the resume</h3>
                <ShortList items={status.pending.map(describePendingRun)} className="names mono" />
                {retryRisk && <p className="note">{retryRisk}</p>}
              </section>
            )}
            {status.running_jobs && (
              <section>
                <h3>Jobs that count as running</h3>
                <ShortList items={status.running_jobs} className="names mono" />
                <p className="note">
                  If such a run is recorded as lost, it may be retried, or start its failure and finally
                  steps, even if it has succeeded. A hold keeps such a step from starting.
                </p>
              </section>
            )}
            {status.lacks_reports && missed === 'policy' && status.due_jobs?.some((job) => job.runs > 0) && (
              <p className="note">The lost servers may already have run the times that are due.</p>
            )}
            <DeadlinesAfterResume missed={missed} />
            {status.may_have_run && (
              <p className="note">
                These times may have run: the old servers have not reported their runs. After the resume, they
                are listed as owed. Check what each job did before you finish them.
              </p>
            )}
            {missed === 'skip' && status.due_jobs?.some((job) => job.one_off) && (
              <p className="note">A one-off job that is skipped will never run.</p>
            )}
          </>
        ) : (
          <p>{status ? 'The scheduler is already running.' : (error?.message ?? 'Loading …')}</p>
        )}
      </div>
      <footer>
        <button type="button" data-focus onClick={close}>
          Back
        </button>
        <WriteButton className="primary" disabled={!status?.paused} onClick={resume}>
          Resume scheduler
        </WriteButton>
      </footer>
    </Dialog>
  );
}

export const ResumeDialog = () => isOpen.use() && <Resume />;
