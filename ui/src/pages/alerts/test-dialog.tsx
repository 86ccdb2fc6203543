// Sends a test to a destination and shows the response, along with a signing secret that is new.
import { useState } from 'react';
import { useMutation } from '@tanstack/react-query';
import { type Destination, destinationPath } from '../../api/alerts';
import { post } from '../../api/client';
import type { Schemas } from '../../api/types';
import { Field } from '../../parts/fields';
import { TestResults } from '../../parts/notification-test';
import { Dialog } from '../../parts/overlay';

export function useTestDialog() {
  const [shown, setShown] = useState<{ destination: Destination; title: string }>();
  const { mutate, data, error, isPending } = useMutation({
    mutationFn: (name: string) => post<Schemas['NotificationResult'][]>(`${destinationPath(name)}/test`),
  });
  const start = (destination: Destination, title: string) => {
    setShown({ destination, title });
    mutate(destination.name);
  };
  const close = () => setShown(undefined);
  const key = shown?.destination.generated_key;
  const dialog = shown && (
    <Dialog title={shown.title} onClose={close}>
      <div className="dialog-body stack">
        <p>Sends: {shown.destination.sends}.</p>
        {key && (
          <Field label="Signing secret" hint="Copy it to the receiver now. It cannot be shown again.">
            {(ids) => (
              <input
                {...ids}
                readOnly
                data-focus
                className="mono"
                value={key}
                onFocus={(event) => event.target.select()}
              />
            )}
          </Field>
        )}
        <div role="status" className="deliveries">
          {isPending && <p className="soft">Sending a test message …</p>}
          {error && <p className="note error">The test was not sent: {error.message}</p>}
          {!!data?.length && (
            <p>The test message was {data.every(({ ok }) => ok) ? 'delivered' : 'not delivered'}.</p>
          )}
          <TestResults results={data} />
        </div>
      </div>
      <footer>
        <button type="button" disabled={isPending} onClick={() => mutate(shown.destination.name)}>
          Test again
        </button>
        <button type="button" className="primary" onClick={close}>
          Done
        </button>
      </footer>
    </Dialog>
  );
  return { start, dialog };
}
