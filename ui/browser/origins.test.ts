// A server on loopback, without authentication, and a page of another site in the same browser.
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { launch } from './browser';
import { Server } from './server';

test('a page of another origin cannot create a job, unless it is listed', async () => {
  const site = createServer((_, response) => response.writeHead(200, { 'Content-Type': 'text/html' }).end());
  await new Promise<void>((resolve) => site.listen(0, '127.0.0.1', resolve));
  const originOf = (host: string) => `http://${host}:${(site.address() as AddressInfo).port}`;
  const server = new Server();
  server.flags = [`--cors-allowed-origins=${originOf('127.0.0.1')}`];
  const [browser] = await Promise.all([
    launch(['--host-resolver-rules=MAP other.test 127.0.0.1']),
    server.start(),
  ]);
  onTestFinished(async () => {
    await browser.close();
    site.close();
    await server.close();
  });
  const page = await browser.newPage();

  // A request without CORS needs no preflight, so the browser sends it whatever the server allows.
  const createJobFrom = async (host: string, name: string) => {
    await page.goto(originOf(host));
    const body = JSON.stringify({
      name,
      schedule: '@manually',
      executor: 'shell',
      executor_config: { command: 'true' },
    });
    await page.evaluate(
      async (job) => void (await fetch(job.url, { method: 'POST', mode: 'no-cors', body: job.body })),
      { url: `${server.address}/v1/jobs`, body },
    );
  };
  await createJobFrom('other.test', 'foreign');
  await createJobFrom('localhost', 'local');
  await createJobFrom('127.0.0.1', 'listed');
  expect(await server.call('GET', '/v1/jobs')).toMatchObject([{ name: 'listed' }]);
  expect(await server.call('GET', '/v1/audit?result=denied')).toMatchObject([
    { action: 'POST /v1/jobs', detail: expect.stringContaining('localhost') },
    { action: 'POST /v1/jobs', detail: expect.stringContaining('other.test') },
  ]);
});
