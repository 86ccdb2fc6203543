// A switch of regions: plan, confirmation and progress. The leader continues it if the dialog is closed.
import { useMutation, useQuery, useQueryClient } from '@tanstack/react-query';
import { get, post } from '../../api/client';
import type { ClusterHealth } from '../../api/cluster';
import type { Schemas } from '../../api/types';
import { Dialog } from '../../parts/overlay';
import { ShortList } from '../../parts/short-list';
import { Failure, Progress } from './transition';

const PATH = 'v1/regions/switch';
const TIMEOUT_MS = 120_000;
const POLL_MS = 500;
const REQUEST_TIMEOUT_MS = 5_000;

async function switchTo(region: string) {
  await post(PATH, { region });
  for (const end = Date.now() + TIMEOUT_MS; Date.now() < end;) {
    await new Promise((resume) => setTimeout(resume, POLL_MS));
    const signal = AbortSignal.timeout(REQUEST_TIMEOUT_MS);
    const health = await get<ClusterHealth>('v1/cluster/health', signal).catch(() => null);
    if (health?.federation?.active === region && !health.federation.switch) return;
  }
  throw new Error('The switch has not finished yet. The Cluster page shows its state.');
}

export function SwitchDialog({ region, onClose }: { region: string; onClose: () => void }) {
  const client = useQueryClient();
  const planning = useQuery({
    queryKey: ['switch-plan', region],
    queryFn: () => post<Schemas['RegionSwitch']>(PATH, { region, dry_run: true }),
    staleTime: 'static',
    refetchInterval: false,
    retry: false,
    gcTime: 0,
  });
  const apply = useMutation({ mutationFn: switchTo, onSettled: () => void client.invalidateQueries() });
  const plan = apply.isIdle ? planning.data : undefined;
  const jobs = plan?.jobs_without_node;
  return (
    <Dialog title={`Switch to ${region}`} wide onClose={onClose}>
      <div className="dialog-body stack">
        {planning.isFetching && <Progress>Checking the region. This changes nothing.</Progress>}
        <Failure error={apply.error ?? planning.error} />
        {plan && <p className="verbatim mono">{plan.text}</p>}
        {plan?.warnings.map((warning) => (
          <p key={warning} className="note">
            Warning: {warning}.
          </p>
        ))}
        {!!jobs?.count && <ShortList items={jobs.examples} total={jobs.count} className="names mono" />}
        {(apply.isPending || apply.isSuccess) && (
          <Progress isDone={apply.isSuccess}>
            {apply.isSuccess
              ? `The switch is complete. The active region is ${region}.`
              : `Switching to ${region}. The switch continues if you close this dialog.`}
          </Progress>
        )}
      </div>
      <footer>
        <button type="button" onClick={onClose}>
          {apply.isSuccess ? 'Done' : 'Back'}
        </button>
        {plan?.changed && (
          <button type="button" className="danger" onClick={() => apply.mutate(region)}>
            Switch to {region}
          </button>
        )}
      </footer>
    </Dialog>
  );
}
