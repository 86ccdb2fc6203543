// The button that pauses or resumes a pool.
import { useQueryClient } from '@tanstack/react-query';
import { change } from '../../api/client';
import type { Pool } from '../../api/pools';
import { countOf } from '../../lib/count';
import { messageOf } from '../../parts/actions';
import { ask, tell } from '../../parts/overlay';
import { WriteButton } from '../../parts/write-button';

export function PoolPauseButton({ pool }: { pool: Pool }) {
  const client = useQueryClient();
  const [verb, label] = pool.pause ? ['resume', 'Resume'] : ['pause', 'Pause'];
  const toggle = async () => {
    const text = pool.pause
      ? `${countOf(pool.waiting, 'waiting run', 'waiting runs')} will start, within the pool’s limits.`
      : 'No run will start in this pool until you resume it. Running attempts continue.';
    if (!(await ask({ title: `${label} ${pool.name}?`, text, action: `${label} pool` }))) return;
    try {
      await change('POST', `v1/pools/${encodeURIComponent(pool.name)}/${verb}`);
      tell(`${pool.name} was ${verb}d.`);
    } catch (error) {
      tell(`${pool.name} was not ${verb}d: ${messageOf(error)}`, true);
    } finally {
      void client.invalidateQueries();
    }
  };
  return (
    <WriteButton
      needs={pool.pause ? 'POST /v1/pools/:pool/resume' : 'POST /v1/pools/:pool/pause'}
      className="small"
      aria-label={`${label} ${pool.name}`}
      onClick={() => void toggle()}
    >
      {label}
    </WriteButton>
  );
}
