// Sends a request that makes this server recover or rejoin, and shows the progress until it is ready.
import type { ReactNode } from 'react';
import { useMutation, useQueryClient } from '@tanstack/react-query';
import { ApiError, post } from '../../api/client';
import { probeServer, useRecoveryStatus } from '../../api/cluster';
import { waitForLeader } from '../../lib/recovery';
import { StateIcon } from '../../parts/icon';

/** The mutation's result is the name of the leader. */
export function useTransition(path: string) {
  const client = useQueryClient();
  const earlierError = useRecoveryStatus().data?.last_error ?? '';
  return useMutation({
    mutationFn: async (body: object) => {
      // The server may close its port before the response arrives, so no response is not a refusal.
      await post(path, body).catch((error) => {
        if (!(error instanceof ApiError && error.status === 0)) throw error;
      });
      return waitForLeader(probeServer, earlierError);
    },
    onSettled: () => void client.invalidateQueries(),
  });
}

export function Progress({ isDone, children }: { isDone?: boolean; children: ReactNode }) {
  return (
    <p className="with-icon" role="status">
      <StateIcon state={isDone ? 'success' : 'running'} label={false} />
      <span>{children}</span>
    </p>
  );
}

/** Shows the server's reason unchanged. */
export const Failure = ({ error }: { error: Error | null }) =>
  error && (
    <p className="note error verbatim" role="alert">
      {error.message}
    </p>
  );
