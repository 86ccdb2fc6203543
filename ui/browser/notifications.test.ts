// Notifications that their receiver has refused are listed, retried and discarded.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { onTestFinished, test } from 'vitest';
import { checkLook, finish } from './browser';
import { useServer } from './single';

const { server, open } = useServer();

test('a refused notification is retried, and another is discarded', async () => {
  let status = 404;
  const receiver = createServer((_, response) => response.writeHead(status).end('no such hook'));
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void receiver.close());
  const metadata = { notify_webhook: `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/` };
  for (const name of ['export', 'report']) {
    await server.set(name, 'false', { metadata });
    await server.call('POST', `/v1/jobs/${name}/run`);
  }
  const seen = await open('/cluster');
  const { page } = seen;
  await page.getByRole('link', { name: 'Undelivered notifications' }).click();
  await page.getByText('0 pending, 2 failed').waitFor();
  await checkLook(page, 'notifications');

  status = 200;
  await page
    .getByRole('row', { name: /export.*404.*no such hook/ })
    .getByText('Retry')
    .click();
  await page.getByText('0 pending, 1 failed').waitFor();
  await page.getByRole('button', { name: 'Discard all' }).click();
  await page.getByRole('button', { name: 'Discard', exact: true }).click();
  await page.getByText('There are no undelivered notifications.').waitFor();
  await finish(seen);
});
