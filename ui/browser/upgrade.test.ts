// The web UI of a cluster that is being upgraded, and still has the previous cluster version.
import { expect, test } from 'vitest';
import { useServer } from './single';

const { server, open } = useServer(undefined, ['--max-cluster-version=11']);

test('a new job runs on one node', async () => {
  const { page } = await open('/jobs/create?example');
  await page.getByRole('button', { name: 'Create job' }).click();
  await page.getByRole('heading', { name: 'hello' }).waitFor();
  expect((await server.call('GET', '/v1/jobs/hello')).tags).toEqual({ role: 'dkron:1' });
});
