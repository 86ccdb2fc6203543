// Behind a proxy that adds a path; without a connection; with the server's events.
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { finish, openGroups, screenshot, violations } from './browser';
import { type Proxy, startProxy } from './proxy';
import { useServer } from './single';

let proxy: Proxy;
const { server, open } = useServer(async (server) => {
  proxy = await startProxy(server.address, '/ops/dkron');
  await server.set('hello', 'echo hi');
});
const openBehindProxy = (route: string) => open(route, {}, proxy.base);
afterAll(() => proxy?.close());

test('below a path, nothing outside of it is asked', async () => {
  const seen = await openBehindProxy('/');
  for (const place of ['Jobs', 'Cluster', 'Settings', 'Runs'])
    await seen.page.getByRole('link', { name: place, exact: true }).first().click();
  await seen.page.getByRole('link', { name: 'Running now' }).click();
  await seen.page.getByText('No jobs are running.').waitFor();
  await seen.page.getByRole('link', { name: 'Jobs', exact: true }).first().click();
  await seen.page.getByRole('button', { name: 'Run hello now' }).click();
  await seen.page.getByText('hello was started.').waitFor();
  await finish(seen);
});

test('a lost connection is told, keeps what was typed, and ends by itself', async () => {
  const seen = await openBehindProxy('/jobs/hello/show/settings');
  const { page } = seen;
  await openGroups(page, 'Owner and labels');
  await page.getByLabel('Owner', { exact: true }).fill('me');
  proxy.isCut = true;
  await page.getByRole('alert').getByText('No connection').waitFor();
  await screenshot(page, 'no-connection');
  expect(await violations(page)).toEqual([]);
  proxy.isCut = false;
  await page.getByRole('alert').getByText('No connection').waitFor({ state: 'detached' });
  expect(await page.getByLabel('Owner', { exact: true }).inputValue()).toBe('me');
  expect(
    seen.faults.filter((fault) => !/ERR_(EMPTY_RESPONSE|INCOMPLETE|CONNECTION|SOCKET)/.test(fault)),
  ).toEqual([]);
  await seen.close();
});

test('who needs a token is asked for it, and what was typed is still there', async () => {
  const seen = await openBehindProxy('/jobs/hello/show/settings');
  const { page } = seen;
  await openGroups(page, 'Owner and labels');
  await page.getByLabel('Owner', { exact: true }).fill('me');
  proxy.token = 'secret';
  onTestFinished(() => void (proxy.token = ''));
  await page.reload();
  const token = page.getByLabel('Access token');
  await token.waitFor();
  expect(await token.evaluate((field) => field === document.activeElement)).toBe(true);
  await token.fill('guessed');
  await page.getByRole('button', { name: 'Sign in' }).click();
  await page.getByText('The server rejected this token.').waitFor();
  await screenshot(page, 'sign-in');
  expect(await violations(page)).toEqual([]);
  await token.fill('secret');
  await page.keyboard.press('Enter');
  await expect.poll(() => page.getByLabel('Owner', { exact: true }).inputValue()).toBe('me');
  await page.getByText('Live', { exact: true }).waitFor(); // The events came with the token too.
  await page.reload();
  await page.getByRole('link', { name: 'Cluster', exact: true }).first().click();
  const file = page.waitForEvent('download');
  await page.getByRole('link', { name: 'Download snapshot' }).click();
  expect((await file).suggestedFilename()).toBe('dkron.snapshot');
  expect(await (await file).failure()).toBeNull();
  await page.getByRole('link', { name: 'Settings', exact: true }).first().click();
  await page.getByRole('button', { name: 'Sign out' }).click();
  await token.waitFor();
  await finish(seen);
});

test('behind a proxy that buffers, the page polls and leaves no request open', async () => {
  proxy.isBuffering = true;
  onTestFinished(() => void (proxy.isBuffering = false));
  const seen = await openBehindProxy('/jobs');
  await seen.page.getByRole('link', { name: 'hello' }).waitFor();
  await server.set('polled', 'true');
  await seen.page.getByRole('link', { name: 'polled' }).waitFor();
  await seen.page.getByTitle('Updated every 5 s').waitFor();
  await expect.poll(() => [...proxy.buffered], { timeout: 10_000 }).toEqual([]);
  await finish(seen);
});

test('one delayed probe does not keep the page from going live', async () => {
  let probes = 0;
  proxy.answer(/\/v1\/events\?probe=true$/, (_, outgoing) => {
    outgoing.writeHead(200, { 'Content-Type': 'text/event-stream' });
    outgoing.write('event: probe\ndata: {}\n\n');
    if (++probes === 1) outgoing.end('event: end\ndata: {}\n\n');
  });
  const seen = await openBehindProxy('/jobs');
  await seen.page.getByText('Live', { exact: true }).waitFor();
  expect(probes).toBeGreaterThan(1);
  await finish(seen);
});

test('an event refreshes what it concerns, long before the next poll', async () => {
  const send = proxy.stream(/\/v1\/events$/);
  const seen = await openBehindProxy('/jobs');
  await seen.page.getByText('Live', { exact: true }).waitFor();
  await seen.page.getByRole('link', { name: 'hello' }).waitFor();
  await server.set('another', 'true');
  // The first may come before the page has asked for the list again after it connected.
  await expect
    .poll(
      async () => {
        send('job', { name: 'another', action: 'saved' });
        return seen.page.getByRole('link', { name: 'another' }).count();
      },
      { timeout: 20_000 },
    )
    .toBe(1);
  await finish(seen);
});

test('the output of a run is followed while it grows, and the run is cancelled', async () => {
  const write = proxy.stream(/\/output\?follow=true$/);
  const cancelled: string[] = [];
  proxy.answer(/\/cancel$/, (incoming, outgoing) => {
    if (incoming.method === 'POST') cancelled.push(incoming.url ?? '');
    outgoing
      .writeHead(incoming.method === 'POST' ? 202 : 204)
      .end(incoming.method === 'POST' ? '{}' : undefined);
  });
  await server.set('long', 'sleep 600');
  await server.call('POST', '/v1/jobs/long/run');
  const seen = await openBehindProxy('/jobs/long/show/executions?run=latest');
  const { page } = seen;
  await page.getByText('live', { exact: true }).waitFor();
  const output = page.getByLabel('Output');
  await expect
    .poll(async () => {
      write('output', { text: 'one more line\n' });
      return (await output.textContent())?.split('\n').length;
    })
    .toBeGreaterThan(60);
  const isAtEnd = () =>
    output.evaluate(
      (box) =>
        box.scrollHeight > box.clientHeight && box.scrollTop + box.clientHeight > box.scrollHeight - 30,
    );
  expect(await isAtEnd()).toBe(true);

  await page.getByRole('button', { name: 'Cancel' }).click();
  await page.getByRole('button', { name: 'Cancel execution' }).click();
  await page.getByText('The execution is being canceled.').waitFor();
  expect(cancelled).toHaveLength(1);
  expect(cancelled[0]).toContain('/ops/dkron/v1/jobs/long/executions/');
  await finish(seen);
});

test('a schedule is shown with its next runs, or with what is wrong with it', async () => {
  proxy.answer(/\/v1\/schedule\/preview/, (incoming, outgoing) => {
    const isGood = new URL(incoming.url!, proxy.base).searchParams.get('schedule') === '0 30 4 * * *';
    outgoing
      .writeHead(isGood ? 200 : 400, { 'Content-Type': 'application/json' })
      .end(
        JSON.stringify(
          isGood
            ? { next: ['2027-03-27T02:30:00+01:00'], notes: ['On 28 March 2027 it does not run.'] }
            : { error: 'expected exactly 6 fields' },
        ),
      );
  });
  const seen = await openBehindProxy('/jobs/create');
  const { page } = seen;
  await page.getByRole('button', { name: 'Every night' }).click();
  await page.getByText('Sat, 27 Mar 2027, 01:30:00 UTC').waitFor();
  await page.getByText('On 28 March 2027 it does not run.').waitFor();
  await page.getByLabel('Schedule', { exact: true }).fill('0 30 2');
  await page.getByText('expected exactly 6 fields').waitFor();

  // In the list, the next run opens those behind it.
  await server.set('nightly', 'true', { schedule: '0 30 4 * * *' });
  await page.getByRole('link', { name: 'Jobs', exact: true }).first().click();
  await page
    .getByRole('row', { name: /nightly/ })
    .getByRole('button', { name: /^in / })
    .click();
  await page.getByRole('dialog').getByText('On 28 March 2027 it does not run.').waitFor();
  await screenshot(page, 'next-runs');
  expect(await violations(page)).toEqual([]);
  await page.keyboard.press('Escape');
  expect(await page.getByRole('dialog').count()).toBe(0);
  await finish(seen);
});
