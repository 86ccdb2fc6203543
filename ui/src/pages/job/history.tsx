// The versions of a job: who changed what, and when.
import { isMissing } from '../../api/client';
import { useVersions } from '../../api/queries';
import type { Job } from '../../api/types';
import { toText, writtenPart } from '../../lib/draft';
import { hideWebhook } from '../../lib/webhook';
import { Diff } from '../../parts/diff';
import { Moment, When } from '../../parts/time';

const textOf = (job: Job, earlier?: Job) => toText(writtenPart(hideWebhook(job, earlier)));

export function History({ job }: { job: Job }) {
  const { data: versions, error } = useVersions(job.name);
  if (error)
    return (
      <p className="calm">{isMissing(error) ? 'This server does not keep job history.' : error.message}</p>
    );
  if (!versions) return null;
  return (
    <ol className="versions" aria-label="Versions">
      {versions.map((version, i) => {
        const before = versions[i + 1];
        return (
          <li key={version.revision + version.changed_at} className="card">
            <header>
              <h2>
                <Moment at={version.changed_at} zone={job.timezone} empty="Before history was recorded" />
              </h2>
              <span className="soft">
                <When at={version.changed_at} empty="" />
                {version.changed_by && ` by ${version.changed_by}`}
              </span>
            </header>
            {before ? (
              <Diff before={textOf(before.job)} after={textOf(version.job, before.job)} />
            ) : (
              <details>
                <summary>Oldest stored version</summary>
                <pre tabIndex={0}>{textOf(version.job)}</pre>
              </details>
            )}
          </li>
        );
      })}
    </ol>
  );
}
