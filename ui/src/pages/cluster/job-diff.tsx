// The jobs that differ between a fenced server and the recovered cluster, and merging them.
import { useState } from 'react';
import { post } from '../../api/client';
import { type JobDifference, useJobDiff } from '../../api/cluster';
import type { Job } from '../../api/types';
import { countOf, formatCount } from '../../lib/count';
import { toText, writtenPart } from '../../lib/draft';
import { describeDifference } from '../../lib/recovery';
import { hideWebhook } from '../../lib/webhook';
import { useActions } from '../../parts/actions';
import { Diff } from '../../parts/diff';
import { Check } from '../../parts/fields';
import { Dialog } from '../../parts/overlay';
import { ShortList } from '../../parts/short-list';
import { Failure } from './transition';

const textOf = (job?: Job, other?: Job) => (job ? toText(writtenPart(hideWebhook(job, other))) : '');

function Comparison({ job, server, onClose }: { job: JobDifference; server: string; onClose: () => void }) {
  return (
    <Dialog title={job.name} wide onClose={onClose}>
      <div className="dialog-body stack">
        <p className="soft">Lines with − are from the recovered cluster. Lines with + are from {server}.</p>
        <Diff before={textOf(job.cluster)} after={textOf(job.fenced, job.cluster)} />
      </div>
    </Dialog>
  );
}

export function JobDiff({ server }: { server: string }) {
  const { data, error, isFetching, refetch } = useJobDiff(server);
  const { confirmed } = useActions();
  const [selected, setSelected] = useState<string[]>([]);
  const [shown, setShown] = useState<JobDifference>();
  const jobs = (!error && data?.jobs) || [];
  const chosen = jobs.filter((job) => job.fenced && selected.includes(job.name)).map((job) => job.name);
  const what = countOf(chosen.length, 'job', 'jobs');
  const merge = () =>
    confirmed(
      `Merge ${what} from ${server}?`,
      <div className="stack">
        <p>These definitions replace those in the recovered cluster. Executions are not copied.</p>
        <ShortList items={chosen} className="names mono" />
      </div>,
      `Merge ${what}`,
      async () => {
        await post('v1/recovery/merge', { server, jobs: chosen });
        setSelected([]);
      },
      `Copied ${what} from ${server} to the cluster.`,
      'The merge failed:',
    );
  return (
    <>
      <Failure error={error} />
      {!error && jobs.length === 0 && (
        <p className="soft">{data ? 'Both sides have the same jobs.' : 'Comparing the jobs …'}</p>
      )}
      <ul className="entries">
        {jobs.map((job) => (
          <li key={job.name}>
            <Check
              value={chosen.includes(job.name)}
              disabled={!job.fenced}
              onChange={(isOn) =>
                setSelected(isOn ? [...chosen, job.name] : chosen.filter((name) => name !== job.name))
              }
            >
              <strong>{job.name}</strong> <small>{describeDifference(job, server)}</small>
            </Check>
            <button
              type="button"
              className="small"
              aria-label={`View ${job.name}`}
              onClick={() => setShown(job)}
            >
              View
            </button>
          </li>
        ))}
      </ul>
      {data && jobs.length > 0 && data.total > jobs.length && (
        <p className="soft">
          Showing {formatCount(jobs.length)} of {formatCount(data.total)} jobs that differ.
        </p>
      )}
      {data && data.objects.length > 0 && (
        <>
          <p className="note">
            These objects differ too. Copy those that you need with <code>dkron recover merge</code>.
          </p>
          <ShortList
            className="names mono"
            total={data.objects_total}
            items={data.objects.map(
              (object) =>
                `${object.kind}/${object.name}: ${describeDifference({ name: object.name, difference: object.difference, fields: ['content'] }, server)}`,
            )}
          />
        </>
      )}
      <div className="row">
        {jobs.some((job) => job.fenced) && (
          <button type="button" className="primary" disabled={chosen.length === 0} onClick={merge}>
            Merge selected jobs …
          </button>
        )}
        <button type="button" disabled={isFetching} onClick={() => void refetch()}>
          Compare again
        </button>
      </div>
      {shown && <Comparison job={shown} server={server} onClose={() => setShown(undefined)} />}
    </>
  );
}
