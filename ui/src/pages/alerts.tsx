// Where alerts go, which incidents are open, and what is muted.
import { Link } from 'react-router';
import { useDestinations, useIncidents } from '../api/alerts';
import { isMissing } from '../api/client';
import { Allowed } from '../parts/allowed';
import { jobAddress } from '../parts/palette';
import { When } from '../parts/time';
import { Destinations } from './alerts/destinations';
import { Silences } from './alerts/silences';
import { Listing } from './security/parts';

function Incidents() {
  const { data, error } = useIncidents();
  return (
    <Listing
      title="Open incidents"
      rows={data}
      error={error}
      empty="There are no open incidents."
      columns={[
        ['Incident', ({ job, title }) => (job ? <Link to={jobAddress(job)}>{title}</Link> : title)],
        ['Severity', ({ severity }) => severity],
        ['Destination', ({ destination }) => destination],
        ['Opened', ({ since }) => <When at={since} />],
        ['Last message', ({ last_message_at }) => <When at={last_message_at} />],
      ]}
    />
  );
}

export default function AlertsPage() {
  const isTooOld = isMissing(useDestinations().error);
  return (
    <div className="page security">
      <header className="page-head">
        <h1>Alerts</h1>
        <span className="spring" />
        <Allowed to="GET /v1/notifications">
          <Link to="/notifications">Undelivered notifications</Link>
        </Allowed>
      </header>
      {isTooOld ? (
        <p className="notice">This server runs a release without destinations. Upgrade it to add one.</p>
      ) : (
        <div className="stack">
          <Destinations />
          <Allowed to="GET /v1/incidents">
            <Incidents />
          </Allowed>
          <Allowed to="GET /v1/silences">
            <Silences />
          </Allowed>
        </div>
      )}
    </div>
  );
}
