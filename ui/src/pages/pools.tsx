// Pools with their usage, and the runs that wait for a slot.
import { useState } from 'react';
import { Link } from 'react-router';
import { useMayCall } from '../api/permissions';
import { type Pool, usePools } from '../api/pools';
import { RUNNING_ADDRESS } from '../lib/addresses';
import { countOf, formatCount } from '../lib/count';
import { filterAddress } from '../lib/filter';
import { shortDuration } from '../lib/time';
import { Icon } from '../parts/icon';
import { Usage } from '../parts/usage';
import { WriteButton } from '../parts/write-button';
import { PoolEditor } from './pools/editor';
import { PoolPauseButton } from './pools/pause';
import { WaitingRuns } from './pools/waiting';

const COLUMNS = ['Name', 'Running', 'Waiting', 'Starts per second', 'Maximum wait', 'Jobs'];

function PoolTable({ pools, onEdit }: { pools: Pool[]; onEdit: (name: string) => void }) {
  return (
    <section className="card">
      <div className="scroll" tabIndex={0} role="group" aria-label="Pools">
        <table className="pool-table">
          <thead>
            <tr>
              {COLUMNS.map((text) => (
                <th key={text} scope="col">
                  {text}
                </th>
              ))}
              <td />
            </tr>
          </thead>
          <tbody>
            {pools.map((pool) => (
              <tr key={pool.name}>
                <td title={pool.name}>
                  <strong>{pool.name}</strong>
                  {pool.pause && <span className="failures"> paused by {pool.pause.by}</span>}
                </td>
                <td>
                  <Usage used={pool.running} limit={pool.max_running} />
                </td>
                <td>{formatCount(pool.waiting)}</td>
                <td>{pool.max_starts_per_second || <span className="soft">No limit</span>}</td>
                <td>{shortDuration(pool.max_wait)}</td>
                <td>
                  <Link to={filterAddress({ pool: pool.name })}>{countOf(pool.jobs, 'job', 'jobs')}</Link>
                </td>
                <td className="end">
                  <PoolPauseButton pool={pool} />{' '}
                  <WriteButton
                    needs="PUT /v1/pools/:pool"
                    className="small"
                    aria-label={`Edit ${pool.name}`}
                    onClick={() => onEdit(pool.name)}
                  >
                    Edit
                  </WriteButton>
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </section>
  );
}

export default function PoolsPage() {
  const { data, error } = usePools();
  const mayList = useMayCall()('GET /v1/pools');
  const [opened, setOpened] = useState<string | null>(null); // Empty for a new pool.
  const pools = data ?? [];
  const names = pools.map((pool) => pool.name);
  return (
    <div className="page">
      <header className="page-head">
        <div>
          <p className="crumbs">
            <Link to={RUNNING_ADDRESS}>Running now</Link>
          </p>
          <h1>Pools</h1>
        </div>
        <span className="spring" />
        <WriteButton needs="PUT /v1/pools/:pool" className="primary" onClick={() => setOpened('')}>
          <Icon name="plus" size={16} />
          New pool
        </WriteButton>
      </header>
      <div className="stack">
        {error && mayList && (
          <div className="notice error" role="alert">
            {error.message}
          </div>
        )}
        {data?.length === 0 && (
          <div className="empty">
            <strong>There are no pools.</strong>
            <span className="soft">
              A pool limits how many runs of its jobs run at once, and how fast they start.
            </span>
          </div>
        )}
        {pools.length > 0 && <PoolTable pools={pools} onEdit={setOpened} />}
        <WaitingRuns pools={names} />
      </div>
      {opened !== null && (
        <PoolEditor
          pool={pools.find((pool) => pool.name === opened)}
          taken={names}
          onClose={() => setOpened(null)}
        />
      )}
    </div>
  );
}
