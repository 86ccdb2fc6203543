// What a cluster without jobs shows in place of them.
import { Link } from 'react-router';
import { useMayCall } from '../api/permissions';
import { Fact } from './fact';
import { Icon } from './icon';

export function FirstJob() {
  if (!useMayCall()('POST /v1/jobs'))
    return <p className="soft">There are no jobs that you have permission to see.</p>;
  return (
    <div className="first-job">
      <h2>Schedule your first job</h2>
      <p className="soft">
        A job runs a command, a request or a container on a schedule. The example prints a greeting every
        minute.
      </p>
      <div className="row">
        <Link className="button primary" to="/jobs/create?example">
          <Icon name="play" size={16} />
          Start with the example
        </Link>
        <Link className="button" to="/jobs/create">
          Start with an empty form
        </Link>
      </div>
      <dl className="facts">
        <Fact name="From job files">
          <code>dkron job apply -f jobs/</code>
        </Fact>
        <Fact name="From a crontab">
          <code>dkron job convert --from crontab FILE</code>
        </Fact>
        <Fact name="From Dkron 4">
          <code>dkron import http://HOST:8080</code>
        </Fact>
      </dl>
    </div>
  );
}
