// Files that people give to the page.
import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { finish, screenshot, violations } from './browser';
import { useServer } from './single';

const { server, open } = useServer((server) => server.set('kept', 'true'));

const download = async (path: string) =>
  Buffer.from(await (await fetch(`${server.address}${path}`)).arrayBuffer());

test('a snapshot is checked before anybody needs it', async () => {
  const good = await download('/v1/snapshot');
  const damaged = Buffer.from(good);
  damaged[good.length >> 1]! ^= 1;
  const seen = await open('/cluster');
  const { page } = seen;
  const give = async (name: string, buffer: Buffer) => {
    const chooser = page.waitForEvent('filechooser');
    await page.getByRole('button', { name: 'Verify snapshot' }).click();
    await (await chooser).setFiles({ name, mimeType: 'application/gzip', buffer });
    return page.getByRole('dialog', { name });
  };
  const verdict = await give('monday.snapshot', good);
  await verdict.getByText('is valid and can be restored').waitFor();
  expect(await verdict.locator('dl').innerText()).toMatch(/Jobs\s+1\s/);
  await screenshot(page, 'snapshot-verdict');
  expect(await violations(page)).toEqual([]);
  await page.keyboard.press('Escape');
  await (await give('tuesday.snapshot', damaged)).getByText('cannot be restored').waitFor();
  await page.keyboard.press('Escape');
  await (await give('letter.txt', Buffer.from('Dear Sir'))).getByText('not a dkron snapshot').waitFor();
  await finish(seen);
});

test('jobs are loaded from a file', async () => {
  const file = await download('/v1/jobs');
  await server.call('DELETE', '/v1/jobs/kept');
  const seen = await open('/cluster');
  const { page } = seen;
  const chooser = page.waitForEvent('filechooser');
  await page.getByRole('button', { name: 'Import jobs' }).click();
  await (await chooser).setFiles({ name: 'jobs.json', mimeType: 'application/json', buffer: file });
  await page.getByRole('button', { name: 'Import', exact: true }).click();
  await page.getByText('1 job was imported.').waitFor();
  expect(await server.call('GET', '/v1/jobs/kept')).toMatchObject({ name: 'kept' });
  await finish(seen);
});
