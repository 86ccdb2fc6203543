// The notifications that have not reached a destination, with the last response of each.
import { keepPreviousData, useQuery, useQueryClient } from '@tanstack/react-query';
import { Link, useSearchParams } from 'react-router';
import { change, get } from '../api/client';
import type { Need } from '../api/permissions';
import type { Schemas } from '../api/types';
import { countOf, formatCount } from '../lib/count';
import { messageOf } from '../parts/actions';
import { ask, tell } from '../parts/overlay';
import { jobAddress } from '../parts/palette';
import { When } from '../parts/time';
import { WriteButton } from '../parts/write-button';

const COLUMNS = ['Event', 'Created', 'Destination', 'Tries', 'Next try', 'Last response'];
const POLL_MS = 3_000; // No event reports a delivery.
const ADMINISTRATOR = 'POST /v1/notifications/test';

/** Without an ID, the buttons apply to all notifications that the user may change. */
function QueueButtons({ id, needs }: { id?: string; needs: Need }) {
  const client = useQueryClient();
  const subject = id ? `notification ${id}` : 'all notifications';
  const submit = async (verb: string, report: string) => {
    try {
      const selector = id ? { ids: [id] } : { all: true };
      const { value } = await change<{ count: number }>('POST', `v1/notifications/${verb}`, selector);
      tell(`${report} ${countOf(value.count, 'notification', 'notifications')}.`);
    } catch (error) {
      tell(`Could not ${verb} ${subject}: ${messageOf(error)}`, true);
    } finally {
      void client.invalidateQueries({ queryKey: ['notifications'] });
    }
  };
  const discard = async () => {
    const text = 'Both pending and failed deliveries are deleted, for every destination.';
    if (await ask({ title: `Discard ${subject}?`, text, action: 'Discard' }))
      await submit('discard', 'Discarded');
  };
  const shared = { needs, className: id && 'small' };
  return (
    <>
      <WriteButton
        {...shared}
        aria-label={`Retry ${subject}`}
        onClick={() => void submit('retry', 'Retrying')}
      >
        {id ? 'Retry' : 'Retry all'}
      </WriteButton>{' '}
      <WriteButton {...shared} aria-label={`Discard ${subject}`} onClick={() => void discard()}>
        {id ? 'Discard' : 'Discard all'}
      </WriteButton>
    </>
  );
}

function DeliveryRow({ row }: { row: Schemas['NotificationDelivery'] }) {
  const job = row.job_name;
  return (
    <tr>
      <td title={job}>
        {job ? <Link to={jobAddress(job)}>{job}</Link> : 'Cluster'}
        <small className="soft">{row.event}</small>
      </td>
      <td>
        <When at={row.created_at} />
      </td>
      <td title={row.target}>
        {row.destination}
        <small className="soft">{row.target}</small>
      </td>
      <td>{formatCount(row.tries)}</td>
      <td>
        {row.state === 'failed' ? (
          <span className="failures">Failed</span>
        ) : (
          <When at={row.next_try} empty="Soon" isDue />
        )}
      </td>
      <td className="mono response">{row.response}</td>
      <td className="end">
        <QueueButtons id={row.id} needs={job ? ['write', job] : ADMINISTRATOR} />
      </td>
    </tr>
  );
}

export default function NotificationsPage() {
  const [parameters, setParameters] = useSearchParams();
  const state = parameters.get('state') ?? '';
  const { data, error } = useQuery({
    queryKey: ['notifications', state],
    queryFn: ({ signal }) =>
      get<Schemas['NotificationQueue']>(`v1/notifications?${new URLSearchParams({ state })}`, signal),
    refetchInterval: POLL_MS,
    placeholderData: keepPreviousData,
  });
  const { deliveries = [], pending = 0, failed = 0, dropped = 0 } = data ?? {};
  const total = (state === 'failed' ? 0 : pending) + (state === 'pending' ? 0 : failed);
  return (
    <div className="page">
      <header className="page-head">
        <h1>Notifications</h1>
        <span className="spring" />
        {pending + failed > 0 && <QueueButtons needs="POST /v1/notifications/retry" />}
      </header>
      <section className="card">
        <header>
          <h2>{data ? `${formatCount(pending)} pending, ${formatCount(failed)} failed` : 'Deliveries'}</h2>
          <select
            className="pool-choice"
            aria-label="State"
            value={state}
            onChange={(event) => setParameters({ state: event.target.value }, { replace: true })}
          >
            <option value="">All</option>
            <option value="pending">Pending</option>
            <option value="failed">Failed</option>
          </select>
        </header>
        {error && <p className="note error">{error.message}</p>}
        {dropped > 0 && (
          <p className="note">
            A full queue has dropped {countOf(dropped, 'notification', 'notifications')} so far.
          </p>
        )}
        {data && total === 0 && <p className="calm">There are no {state || 'undelivered'} notifications.</p>}
        {deliveries.length > 0 && (
          <div className="scroll" tabIndex={0} role="group" aria-label="Deliveries">
            <table className="pool-table delivery-table">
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
                {deliveries.map((row) => (
                  <DeliveryRow key={`${row.id} ${row.destination}`} row={row} />
                ))}
              </tbody>
            </table>
          </div>
        )}
        {total > deliveries.length && (
          <p className="calm">and {formatCount(total - deliveries.length)} more</p>
        )}
      </section>
    </div>
  );
}
