// Finishes owed times, stops finishing them or dismisses them, after showing the server's plan.
import { useState } from 'react';
import { keepPreviousData, useMutation, useQuery, useQueryClient } from '@tanstack/react-query';
import { change, post } from '../../api/client';
import type { OwedRequest } from '../../api/owed';
import { mayOnJob } from '../../api/permissions';
import type { Schemas } from '../../api/types';
import { useViewText } from '../../api/view';
import { countOf, formatCount } from '../../lib/count';
import { Switch, TextField } from '../../parts/fields';
import { Dialog, tell } from '../../parts/overlay';
import { WriteButton } from '../../parts/write-button';
import { Times } from './row-parts';

export interface OwedChange {
  verb: 'finish' | 'cancel' | 'dismiss';
  request: OwedRequest;
}
type Plan = Schemas['OwedChange'];

const WORDS = {
  finish: {
    action: 'Finish',
    effect:
      'Each time runs with its own scheduled time, inputs and values, oldest first. Steps that succeeded are not repeated.',
    done: 'Finishing',
  },
  cancel: {
    action: 'Stop finishing',
    effect: 'Times that have not started stay owed. Runs in progress continue.',
    done: 'Stopped finishing',
  },
  dismiss: {
    action: 'Dismiss',
    effect:
      'These times leave the list without running, and do not count as successes. This cannot be undone.',
    done: 'Dismissed',
  },
};

const times = (count: number) => countOf(count, 'time', 'times');

/** One job that the user may not run would have the whole request denied. */
async function keepAllowedJobs(request: OwedRequest): Promise<OwedRequest> {
  if (!request.jobs?.length) return request;
  const allowed = await Promise.all(request.jobs.map((job) => mayOnJob(job, 'run')));
  if (!allowed.includes(true)) throw new Error('You do not have permission to run these jobs.');
  return { ...request, jobs: request.jobs.filter((_, i) => allowed[i]) };
}

/** The plan does not change while it is shown, and `confirmation` selects no later times. */
const usePlan = (path: string, wanted: OwedRequest) =>
  useQuery({
    queryKey: ['owed-plan', path, wanted],
    queryFn: async () => {
      const request = await keepAllowedJobs(wanted);
      const plan = await post<Plan>(path, { ...request, dry_run: true });
      return { ...plan, confirmation: { ...request, until: plan.until ?? request.until } };
    },
    placeholderData: keepPreviousData,
    refetchInterval: false,
    staleTime: 'static',
    gcTime: 0,
  });

function PlanList({ plan }: { plan: Plan }) {
  if (plan.entries.length === 0) return <p>No times are left for this action.</p>;
  return (
    <ul className="entries missed-jobs" tabIndex={0} aria-label="Plan">
      {plan.entries.map((entry, i) => (
        <li key={i}>
          <div>
            <strong>{entry.job}</strong> <Times of={entry} />
            {entry.plan_text && (
              <p className={entry.plan === 'blocked' || entry.plan === 'needs_consent' ? 'error-text' : ''}>
                {entry.plan_text}
              </p>
            )}
            <small>{entry.cause}</small>
          </div>
        </li>
      ))}
      {!!plan.more_entries && <li className="soft">and {formatCount(plan.more_entries)} more</li>}
    </ul>
  );
}

export default function ChangeDialog({ verb, request, onClose }: OwedChange & { onClose: () => void }) {
  const client = useQueryClient();
  const hasView = !!useViewText();
  const [hasConsent, setConsent] = useState(false);
  const [reason, setReason] = useState('');
  const { action, effect, done } = WORDS[verb];
  const path = `v1/owed/${verb}`;
  // Only the user can consent, even if the server's advice includes it.
  const preview = usePlan(path, { ...request, include_may_have_run: hasConsent || undefined });
  const plan = preview.data;
  const apply = useMutation({
    mutationFn: () =>
      change<Plan>('POST', path, { ...plan!.confirmation, reason: reason.trim() || undefined }),
    onSuccess: ({ value, warning }) => {
      onClose();
      const rest = value.left_out > 0 ? ` Left out ${times(value.left_out)}.` : '';
      tell(`${done} ${times(value.times)}.${rest} ${warning}`);
    },
    onSettled: () => void client.invalidateQueries(),
  });
  const error = apply.error ?? preview.error;
  // The entries that need consent can be among those that the plan only counts.
  const needsConsent =
    plan?.entries.some((entry) => entry.plan === 'needs_consent') || !!(plan?.more_entries && plan.left_out);
  return (
    <Dialog title={`${action} owed work`} onClose={onClose}>
      <div className="dialog-body stack">
        <p className="soft">{effect}</p>
        {plan ? <PlanList plan={plan} /> : !error && <p role="status">Loading …</p>}
        {request.all && hasView && <p className="note">This can include jobs outside your view.</p>}
        {!!plan?.left_out && <p className="note">{times(plan.left_out)} will stay owed.</p>}
        {verb === 'finish' && (needsConsent || hasConsent) && (
          <Switch
            label="Include work that may have run"
            value={hasConsent}
            onChange={setConsent}
            hint="Its result was lost, or it succeeded on some nodes, so it could run twice."
          />
        )}
        {verb === 'dismiss' && (
          <TextField
            label="Reason (optional)"
            value={reason}
            onChange={setReason}
            hint="Shown on the job’s page."
          />
        )}
        {error && (
          <p className="note error" role="alert">
            {error.message}
          </p>
        )}
      </div>
      <footer>
        <button type="button" data-focus onClick={onClose}>
          Back
        </button>
        <WriteButton
          className={verb === 'dismiss' || hasConsent ? 'danger' : 'primary'}
          disabled={!plan?.times || preview.isPlaceholderData || apply.isPending}
          onClick={() => apply.mutate()}
        >
          {plan?.times ? `${action} ${times(plan.times)}` : action}
        </WriteButton>
      </footer>
    </Dialog>
  );
}
