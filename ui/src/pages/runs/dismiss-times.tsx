// Dismisses the times that may have run, for each chosen job.
import { useState } from 'react';
import { useMutation, useQueryClient } from '@tanstack/react-query';
import { change, jobPath } from '../../api/client';
import type { ResponseOf } from '../../api/types';
import { countOf } from '../../lib/count';
import { messageOf } from '../../parts/actions';
import { Check } from '../../parts/fields';
import { Dialog, tell } from '../../parts/overlay';
import { WriteButton } from '../../parts/write-button';

export function DismissTimes({ missed, onClose }: { missed: ResponseOf<'listMissed'>; onClose: () => void }) {
  const client = useQueryClient();
  const [excluded, setExcluded] = useState<string[]>([]);
  const jobs = missed.jobs.filter((job) => job.undecided);
  const chosen = jobs.filter((job) => !excluded.includes(job.job));
  const total = chosen.reduce((sum, job) => sum + (job.undecided ?? 0), 0);
  const dismiss = useMutation({
    mutationFn: async () => {
      const failures = new Map<string, string>();
      for (const { job } of chosen) {
        await change('POST', jobPath(job, '/dismiss'), { from: missed.since, to: missed.until }).catch(
          (failure) => failures.set(job, messageOf(failure)),
        );
      }
      void client.invalidateQueries();
      tell(
        `Dismissed the times of ${countOf(chosen.length - failures.size, 'job', 'jobs')}.`,
        failures.size > 0,
      );
      if (failures.size === 0) onClose();
      return failures;
    },
  });
  return (
    <Dialog title="Dismiss times that may have run" onClose={onClose}>
      <div className="dialog-body stack">
        <p className="soft">A catch-up then leaves them out. You can still backfill them.</p>
        <ul className="entries missed-jobs" tabIndex={0} aria-label="Jobs with times that may have run">
          {jobs.map(({ job, undecided = 0 }) => (
            <li key={job}>
              <Check
                value={!excluded.includes(job)}
                onChange={(yes) =>
                  setExcluded(yes ? excluded.filter((name) => name !== job) : [...excluded, job])
                }
              >
                <strong>{job}</strong> <span className="error-text">{dismiss.data?.get(job)}</span>
              </Check>
              <span>{countOf(undecided, 'time', 'times')}</span>
            </li>
          ))}
        </ul>
      </div>
      <footer>
        <button type="button" data-focus onClick={onClose}>
          Back
        </button>
        <WriteButton
          className="primary"
          disabled={total === 0 || dismiss.isPending}
          onClick={() => dismiss.mutate()}
        >
          {`Dismiss ${countOf(total, 'time', 'times')}`}
        </WriteButton>
      </footer>
    </Dialog>
  );
}
