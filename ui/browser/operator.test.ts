// Operator actions on the Cluster page of a healthy cluster.
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { checkLook, finish, launch, visit } from './browser';
import { Server } from './server';

const servers = ['server1', 'server2', 'server3'].map((name) => new Server(name, 3));
let browser: Browser;

beforeAll(async () => {
  for (const server of servers) server.flags.push(`--datacenter=${server === servers[0] ? 'west' : 'east'}`);
  [browser] = await Promise.all([launch(), servers[0]!.start()]);
  await Promise.all(servers.slice(1).map((server) => server.start(servers[0])));
  await Promise.all(servers.map((server) => server.leader()));
});
afterAll(async () => {
  await browser?.close();
  await Promise.all(servers.map((server) => server.close()));
});

test('pause the scheduler, drain a node, transfer leadership and remove a server', async () => {
  const leader = await servers[0]!.leader();
  const [own, other] = servers.filter((server) => server.name !== leader) as [Server, Server];
  const seen = await visit(browser, `${own.address}/ui/`, '/cluster');
  const { page } = seen;
  const dialog = page.getByRole('dialog');
  const press = (name: string, within = page.locator('main')) =>
    within.getByRole('button', { name, exact: true }).click();
  const row = page.getByRole('row', { name: other.name });
  await page.getByText('Failure tolerance: 1.').waitFor();
  await page.getByText('Site west has 1 voter. The cluster continues without it.').waitFor();
  await page.getByText(/Warning: the cluster stops if it loses site east/).waitFor();

  await press('Pause scheduler …');
  await press('Pause scheduler', dialog);
  await page.getByText('The scheduler is paused.').waitFor();
  await press(`Drain ${other.name}`);
  await press(`Drain ${other.name}`, dialog);
  await row.getByText('drained').waitFor();
  await page.getByText(/Warning: drained nodes/).waitFor();
  await checkLook(page, 'paused-and-drained');
  await press(`Undrain ${other.name}`);
  await row.getByText('drained').waitFor({ state: 'detached' });
  await press('Resume scheduler …');
  await press('Resume scheduler', dialog);
  await page.getByText('The scheduler is paused.').waitFor({ state: 'detached' });

  await press('Transfer leadership …');
  await dialog.getByLabel('New leader').selectOption(own.name);
  await press('Transfer leadership', dialog);
  await page.getByText(`${own.name} is the leader`).waitFor();

  await press(`Remove ${other.name}`);
  await press(`Remove ${other.name}`, dialog);
  await dialog.getByText(`server ${other.name} is alive`).waitFor();
  expect((await own.call('GET', '/v1/peers')).servers).toHaveLength(3);
  await press(`Force removal of ${other.name}`, dialog);
  await page.getByText(`${other.name} was removed.`).waitFor();
  await finish(seen);
});
