// What to do about a fenced server, on that server itself and in the recovered cluster.
import type { ReactNode } from 'react';
import { change, post } from '../../api/client';
import { useRecoveryStatus } from '../../api/cluster';
import { useActions } from '../../parts/actions';
import { StateIcon } from '../../parts/icon';
import { ask, Dialog } from '../../parts/overlay';
import { When } from '../../parts/time';
import { WriteButton } from '../../parts/write-button';
import { JobDiff } from './job-diff';
import { Failure, Progress, useTransition } from './transition';

function FencedCard(props: { name: string; text: ReactNode; rejoin: () => unknown; children: ReactNode }) {
  const { name } = props;
  const confirmRejoin = async () => {
    const yes = await ask({
      title: `Let ${name} rejoin the cluster?`,
      text: `${name} moves its data to a backup directory and joins the recovered cluster empty. After that, the jobs and other objects in the list of differences can no longer be merged.`,
      action: `Rejoin ${name}`,
      isDangerous: true,
    });
    if (yes) props.rejoin();
  };
  return (
    <section className="card guide" aria-label={`Fenced server ${name}`}>
      <header>
        <h2>
          <StateIcon state="failed" label={false} />
          {name} is fenced
        </h2>
      </header>
      <p>
        {props.text} {name} launches no jobs, refuses writes and does not vote, but keeps its data.
      </p>
      <ol className="steps">
        <li>
          <h3>Merge the jobs that you need</h3>
          <JobDiff server={name} />
        </li>
        <li>
          <h3>Let {name} rejoin the cluster</h3>
          <div className="row">
            <button type="button" onClick={() => void confirmRejoin()}>
              Rejoin …
            </button>
          </div>
        </li>
      </ol>
      <p className="soft alternative">{props.children}</p>
    </section>
  );
}

function OtherServer({ name, since }: { name: string; since: string }) {
  const { attempt, confirmed } = useActions();
  const rejoin = () =>
    attempt(
      () => post<void>('v1/recovery/rejoin', { server: name }),
      `${name} is rejoining the cluster.`,
      `${name} did not rejoin:`,
    );
  const forget = () =>
    confirmed(
      `Forget ${name}?`,
      `This only removes the warning. ${name} stays fenced and keeps its data.`,
      `Forget ${name}`,
      () => change('DELETE', `v1/recovery/fenced/${encodeURIComponent(name)}`),
      `The warning about ${name} was removed.`,
      `The warning about ${name} was not removed:`,
    );
  const text = (
    <>
      The cluster was recovered without this server, and found it again <When at={since} />.
    </>
  );
  return (
    <FencedCard name={name} text={text} rejoin={rejoin}>
      Is {name} switched off permanently?{' '}
      <WriteButton className="small" onClick={forget}>
        Forget …
      </WriteButton>
    </FencedCard>
  );
}

/** Stays mounted when the fence ends, so that the outcome of a rejoin remains visible. */
export function Fenced({ onUndo }: { onUndo: () => void }) {
  const status = useRecoveryStatus().data;
  const rejoin = useTransition('v1/recovery/rejoin');
  if (!status) return null;
  const { node } = status;
  const winners = status.fenced_by.map((server) => server.name).join(', ');
  return (
    <>
      {status.fenced && (
        <FencedCard
          name={node}
          text={`The cluster was recovered without this server${winners && `, and continues on ${winners}`}.`}
          rejoin={() => rejoin.mutate({ server: node })}
        >
          Was the recovery a mistake, and does this side have the data that you want?{' '}
          <button type="button" className="small" onClick={onUndo}>
            Undo the recovery …
          </button>
        </FencedCard>
      )}
      {status.fenced_servers.map((server) => (
        <OtherServer key={server.name} name={server.name} since={server.since} />
      ))}
      {!rejoin.isIdle && (
        <Dialog title={`Rejoin ${node}`} onClose={() => rejoin.isPending || rejoin.reset()}>
          <div className="dialog-body">
            <Failure error={rejoin.error} />
            {!rejoin.error && (
              <Progress isDone={rejoin.isSuccess}>
                {rejoin.isSuccess
                  ? `${node} has rejoined the cluster. The leader is ${rejoin.data}.`
                  : 'Rejoining. This server is unreachable for a moment …'}
              </Progress>
            )}
          </div>
          <footer>
            <button type="button" disabled={rejoin.isPending} onClick={rejoin.reset}>
              {rejoin.isSuccess ? 'Done' : 'Back'}
            </button>
          </footer>
        </Dialog>
      )}
    </>
  );
}
