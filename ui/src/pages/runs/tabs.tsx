// Chooses between the history and the runs in progress, and links to the runs that wait. The filters are kept.
import { Link, useSearchParams } from 'react-router';
import { useWaiting } from '../../api/pools';
import { useBusy } from '../../api/queries';
import { useInView } from '../../api/view';
import { formatCount } from '../../lib/count';
import { Allowed } from '../../parts/allowed';

export function RunsTabs({ showsRunning }: { showsRunning: boolean }) {
  const [parameters] = useSearchParams();
  const running = useInView(useBusy().data?.rows)?.length;
  const waiting = useWaiting({}).data?.total;
  const tab = (isRunning: boolean) => {
    const search = new URLSearchParams(parameters);
    if (isRunning) search.set('show', 'running');
    else search.delete('show');
    const isChosen = isRunning === showsRunning;
    return { to: `/runs?${search}`, className: isChosen ? 'active' : '', 'aria-current': isChosen };
  };
  return (
    <nav className="tabs" aria-label="Run lists">
      <Link {...tab(false)}>History</Link>
      <Link {...tab(true)}>
        Running now {!!running && <span className="count">{formatCount(running)}</span>}
      </Link>
      <span className="spring" />
      <Allowed to="GET /v1/waiting">
        <Link to="/pools">{waiting ? `${formatCount(waiting)} waiting for a slot` : 'Pools'}</Link>
      </Allowed>
    </nav>
  );
}
