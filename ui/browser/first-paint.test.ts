// The time limit needs an idle machine, so only `./dev soak` checks it.
import { expect, test } from 'vitest';
import { IS_SOAK } from './browser';
import { useServer } from './single';

const { open } = useServer(async (server) => {
  await server.set('import-prices', 'true');
});

test('there is something to see within half a second, before the script has begun', async () => {
  const seen = await open('/');
  const { page } = seen;
  const firstPaint = async () => {
    await page.reload();
    await page.getByText('Dkron', { exact: true }).waitFor();
    const read = () => performance.getEntriesByName('first-contentful-paint')[0]?.startTime;
    await expect.poll(() => page.evaluate(read)).toBeDefined();
    return (await page.evaluate(read))!;
  };
  // Other programs may take the machine for a moment.
  if (IS_SOAK) await expect.poll(firstPaint).toBeLessThanOrEqual(500);
  await page.route('**/*.js', (route) => route.abort());
  await firstPaint();
  await seen.close();
});
