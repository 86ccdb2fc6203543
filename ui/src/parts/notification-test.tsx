// Sends a sample notification to the destinations of a job or of the server, and shows each response.
import { useMutation } from '@tanstack/react-query';
import { Link } from 'react-router';
import { jobPath, post } from '../api/client';
import type { Schemas } from '../api/types';
import { StateBadge } from './icon';
import { WriteButton } from './write-button';

export const TestResults = ({ results }: { results?: Schemas['NotificationResult'][] }) => (
  <ul className="entries">
    {results?.map(({ destination, target, ok, response }, i) => (
      <li key={i}>
        <span>
          <strong>{destination}</strong> {target}
          <small className="mono verbatim">{response}</small>
        </span>
        <StateBadge state={ok ? 'success' : 'failed'} />
      </li>
    ))}
  </ul>
);

export function NotificationTest({ job }: { job?: string }) {
  const { mutate, data, error, isPending } = useMutation({
    mutationFn: () =>
      post<Schemas['NotificationResult'][]>(`${job ? jobPath(job) : 'v1'}/notifications/test`),
  });
  return (
    <div className="wide deliveries">
      <p className="soft">
        A test sends a sample to each destination of {job ? 'the saved job' : 'the server'}.
      </p>
      <div className="row">
        <WriteButton needs={job ? ['write', job] : undefined} disabled={isPending} onClick={() => mutate()}>
          {isPending ? 'Sending …' : 'Send a test notification'}
        </WriteButton>
        <Link to="/notifications">Undelivered notifications</Link>
      </div>
      <div role="status">
        {error && <p className="note error">{error.message}</p>}
        {data?.length === 0 && <p className="note">No destination is configured.</p>}
        <TestResults results={data} />
      </div>
    </div>
  );
}
