// Takes a server out of the cluster.
import { change } from '../../api/client';
import { useStatus } from '../../api/queries';
import { messageOf } from '../../parts/actions';
import { ask, tell } from '../../parts/overlay';
import { WriteButton } from '../../parts/write-button';

export function LeaveButton() {
  const name = useStatus().data?.agent.name ?? 'this server';
  const leave = async () => {
    const yes = await ask({
      title: `Remove ${name} from the cluster?`,
      text: 'The server will leave the cluster and shut down, and this page will disconnect. To add it back, start it and join it again. To stop it temporarily, stop its service instead.',
      action: `Remove ${name}`,
      isDangerous: true,
    });
    if (!yes) return;
    try {
      await change('POST', 'v1/leave');
      tell(`${name} is leaving the cluster.`);
    } catch (error) {
      tell(`Could not remove ${name}: ${messageOf(error)}`, true);
    }
  };
  return (
    <WriteButton needs="POST /v1/leave" className="danger-text" onClick={() => void leave()}>
      Leave the cluster
    </WriteButton>
  );
}
