// The guided recovery: plan, confirmation, progress, and what to do next.
import { useState } from 'react';
import { useQuery } from '@tanstack/react-query';
import { post } from '../../api/client';
import type { RecoveryPlan } from '../../api/cluster';
import { undoesRecovery } from '../../lib/recovery';
import { fromInput } from '../../lib/time';
import { Check, TextField } from '../../parts/fields';
import { Dialog } from '../../parts/overlay';
import { Plan } from './plan';
import { Failure, Progress, useTransition } from './transition';

function NextSteps({ plan, isPaused }: { plan: RecoveryPlan; isPaused: boolean }) {
  const takeover = plan.outlook?.takeover;
  return (
    <ol className="steps">
      <li>
        {isPaused
          ? 'Check your jobs, and then resume the scheduler. No scheduled runs start until you do.'
          : 'Check your jobs. The latest changes before the outage may be missing.'}
      </li>
      {takeover && <li>Backfill the times that are marked “May have run”, if you find that they did not.</li>}
      <li>
        {undoesRecovery(plan)
          ? 'The servers of the undone recovery are fenced. Merge the jobs that you need, and let them rejoin.'
          : takeover
            ? `When the servers of ${takeover.from} return, they are fenced. Let them rejoin as standbys.`
            : 'Add new servers with empty data directories. An old server that starts with its data is fenced.'}
      </li>
      <li>
        When everything works, delete <code>recovery.backup-*</code> in each survivor’s data directory.
      </li>
    </ol>
  );
}

function StopTime({ stated, onState }: { stated: string; onState: (text: string) => void }) {
  const [text, setText] = useState(stated);
  return (
    <>
      <TextField
        label="The lost servers stopped at (UTC)"
        type="datetime-local"
        step="1"
        value={text}
        onChange={setText}
        hint="Optional. If you are sure of this time, later work follows each job’s missed-run policy."
      />
      {text !== stated && (
        <button type="button" onClick={() => onState(text)}>
          Update the plan
        </button>
      )}
    </>
  );
}

export default function RecoveryDialog({ onClose }: { onClose: () => void }) {
  const [ignoresBackup, setIgnoresBackup] = useState(false);
  const [stopTime, setStopTime] = useState('');
  const options = {
    ignore_backup: ignoresBackup || undefined,
    stopped_at: fromInput(stopTime) ?? undefined,
  };
  // The plan must not change while the operator reads it. The server refuses one that is out of date.
  const planning = useQuery({
    queryKey: ['recovery-plan', options],
    queryFn: () => post<RecoveryPlan>('v1/recovery/plan', options),
    staleTime: 'static',
    refetchInterval: false,
    retry: false,
    gcTime: 0,
  });
  const apply = useTransition('v1/recovery/apply');
  const [wantsPause, setPaused] = useState<boolean>();
  const [isConfirmed, setConfirmed] = useState(false);
  const error = planning.isFetching ? null : (apply.error ?? planning.error);
  const plan = planning.isFetching || error ? undefined : planning.data;
  const takeover = plan?.outlook?.takeover;
  const isPaused = wantsPause ?? !!takeover;
  const planAgain = () => {
    apply.reset();
    setConfirmed(false);
    void planning.refetch();
  };
  return (
    <Dialog title="Recover the cluster" wide onClose={() => apply.isPending || onClose()}>
      <div className="dialog-body stack">
        {planning.isFetching && <Progress>Inspecting the surviving servers. This changes nothing.</Progress>}
        <Failure error={error} />
        {error && stopTime && apply.isIdle && <StopTime stated={stopTime} onState={setStopTime} />}
        {plan && apply.isIdle && (
          <>
            <Plan plan={plan} />
            {(ignoresBackup || !!plan.continuous_backup?.entries) && (
              <Check value={ignoresBackup} onChange={setIgnoresBackup}>
                Leave out the changes from the backup
              </Check>
            )}
            {(stopTime || plan.outlook?.due_jobs.some((job) => job.may_have_run)) && (
              <StopTime stated={stopTime} onState={setStopTime} />
            )}
            <Check value={isPaused} onChange={setPaused}>
              Start with the scheduler paused
            </Check>
            <Check value={isConfirmed} onChange={setConfirmed}>
              {undoesRecovery(plan)
                ? 'I want to fence the recovered cluster and continue with the older data.'
                : takeover
                  ? `The region ${takeover.from} is down, and not only cut off by the network. I understand that a takeover is final.`
                  : 'The missing servers are permanently lost, and not only cut off by the network. I understand that a recovery is final.'}
            </Check>
          </>
        )}
        {plan && !apply.isIdle && (
          <Progress isDone={apply.isSuccess}>
            {apply.isSuccess
              ? `The cluster was recovered. The leader is ${apply.data}.`
              : `Recovering from ${plan.chosen.node}. This server is unreachable for a moment …`}
          </Progress>
        )}
        {plan && apply.isSuccess && <NextSteps plan={plan} isPaused={isPaused} />}
      </div>
      <footer>
        <button type="button" disabled={apply.isPending} onClick={onClose}>
          {apply.isSuccess ? 'Done' : 'Back'}
        </button>
        {error && (
          <button type="button" onClick={planAgain}>
            Make a new plan
          </button>
        )}
        {plan && apply.isIdle && (
          <button
            type="button"
            className="danger"
            disabled={!isConfirmed}
            onClick={() => apply.mutate({ id: plan.id, paused: isPaused, ...options })}
          >
            {takeover ? `Take over in ${takeover.to}` : `Recover from ${plan.chosen.node}`}
          </button>
        )}
      </footer>
    </Dialog>
  );
}
