// The link from a finding or an advice that a destination would resolve.
import { Link } from 'react-router';

export const AlertsLink = ({ code }: { code: string }) =>
  ['alerts_off', 'jobs_notify_nobody'].includes(code) && (
    <>
      {' '}
      <Link to="/alerts">Set up alerts</Link>
    </>
  );
