// Three servers. The one that leads goes while people look.
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { finish, launch, screenshot, violations, visit } from './browser';
import { Server } from './server';

const servers = ['server1', 'server2', 'server3'].map((name) => new Server(name, 3));
let browser: Browser;

beforeAll(async () => {
  browser = await launch();
  await servers[0]!.start();
  await Promise.all(servers.slice(1).map((server) => server.start(servers[0])));
  await Promise.all(servers.map((server) => server.leader()));
});
afterAll(async () => {
  await browser?.close();
  await Promise.all(servers.map((server) => server.close()));
});

test('another server takes over, and the open page goes on', async () => {
  const old = await servers[0]!.leader();
  const leader = servers.find((server) => server.name === old)!;
  const other = servers.find((server) => server !== leader)!;
  await other.set('hello', 'echo still here');
  // A run on several nodes has a bar for each.
  await other.set('everywhere', 'sleep 0.1', { tags: { dc: 'dc1' } });
  await other.run('everywhere');
  const seen = await visit(browser, `${other.address}/ui/`, '/jobs/everywhere/show/timeline');
  const { page } = seen;
  const bars = page.locator('.ledger li', { hasText: '3 nodes' }).locator('.fill-success');
  await expect.poll(() => bars.count()).toBe(3);
  const tops = await bars.evaluateAll((all) => all.map((bar) => bar.getBoundingClientRect().top));
  expect(new Set(tops).size).toBe(3);
  await screenshot(page, 'timeline-of-three-nodes');

  await page.getByRole('link', { name: 'Cluster', exact: true }).click();
  await page.getByText(`${old} is the leader, 3 of 3 servers alive`).waitFor();
  await leader.kill();
  // Gossip takes some seconds to give a server up, the page none.
  await page.getByText(/server\d is the leader, 2 of 3 servers alive/).waitFor({ timeout: 15_000 });
  expect(await page.getByText(`${old} is the leader`).count()).toBe(0);
  await screenshot(page, 'after-a-fail-over');
  await page.getByRole('link', { name: 'Overview', exact: true }).click();
  await page.getByRole('heading', { name: 'A voter is down' }).waitFor();
  await page.getByText(`voter ${old} is down`).waitFor();
  await page.getByRole('heading', { name: 'Cluster: degraded' }).waitFor();
  await screenshot(page, 'a-server-is-gone');
  expect(await violations(page)).toEqual([]);
  await page.getByRole('link', { name: 'Jobs', exact: true }).click();
  await page.getByRole('button', { name: 'Run hello now' }).click();
  await page.getByText('hello was started.').waitFor();
  await page.getByLabel('Output').getByText('still here').waitFor();
  await finish(seen);
});
