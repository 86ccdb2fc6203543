// The attempts that wait for a slot, by priority and then by age.
import { Link, useSearchParams } from 'react-router';
import { useWaiting } from '../../api/pools';
import { useInView } from '../../api/view';
import { formatCount } from '../../lib/count';
import { awaited } from '../../lib/reasons';
import { jobAddress } from '../../parts/palette';
import { Took } from '../../parts/time';

const COLUMNS = ['Job', 'Waited', 'Waiting for', 'Priority', 'Trigger'];
const KINDS = {
  scheduled: 'Scheduled',
  manual: 'Manual',
  dependent: 'After its parent',
  backfill: 'Backfill',
};

export function WaitingRuns({ pools }: { pools: string[] }) {
  const [parameters, setParameters] = useSearchParams();
  const pool = parameters.get('pool') ?? '';
  const { data, error } = useWaiting({ pool });
  const { rows = [], total = 0 } = data ?? {};
  const shown = useInView(rows) ?? [];
  return (
    <section className="card">
      <header>
        <h2>
          Waiting runs <span className="soft">{data && formatCount(total)}</span>
        </h2>
        <select
          className="pool-choice"
          aria-label="Pool"
          value={pool}
          onChange={(event) => setParameters({ pool: event.target.value }, { replace: true })}
        >
          {[...new Set(['', ...pools, pool])].map((name) => (
            <option key={name} value={name}>
              {name || 'All pools'}
            </option>
          ))}
        </select>
      </header>
      {error && <p className="note error">{error.message}</p>}
      {data?.total === 0 && <p className="calm">No runs are waiting for a slot.</p>}
      {total > 0 && (
        <div className="scroll" tabIndex={0} role="group" aria-label="Waiting runs">
          <table className="pool-table">
            <thead>
              <tr>
                {COLUMNS.map((text) => (
                  <th key={text} scope="col">
                    {text}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {shown.map((row, i) => (
                <tr key={i}>
                  <td title={row.job_name}>
                    <Link to={jobAddress(row.job_name)}>{row.job_name}</Link>
                  </td>
                  <td>
                    <Took from={row.waiting_since} />
                  </td>
                  <td>{awaited(row)}</td>
                  <td>{row.priority}</td>
                  <td>
                    {KINDS[row.kind]}
                    {row.attempt > 1 && `, attempt ${row.attempt}`}
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
      {rows.length > shown.length && <p className="calm">{rows.length - shown.length} outside this view</p>}
      {total > rows.length && <p className="calm">and {formatCount(total - rows.length)} more</p>}
    </section>
  );
}
