// The manual: below a proxy's prefix and from a disk, its search, and the links that lead to it.
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Page } from 'playwright-core';
import { expect, onTestFinished, test } from 'vitest';
import { checkLook, finish, violations } from './browser';
import { startProxy } from './proxy';
import { useServer } from './single';

const SITE = pathToFileURL(join(dirname(process.env.DKRON_BINARY ?? '../build/release/dkron'), 'ui/manual/'));
const { server, open } = useServer();

async function openFirstResult(page: Page, query: string, address: RegExp) {
  await page.keyboard.press('/');
  await page.getByLabel('Search the manual').fill(query);
  await page.keyboard.press('Enter');
  await page.waitForURL(address);
}

test('every link stays inside the site and has its target, and no page has inline styles or scripts', () => {
  const files = readdirSync(SITE, { recursive: true, encoding: 'utf8' }).filter((name) => name.includes('.'));
  const texts = new Map(
    files.map((name) => [new URL(name, SITE).href, readFileSync(new URL(name, SITE), 'utf8')]),
  );
  const broken = [];
  for (const [page, text] of texts) {
    if (!page.endsWith('.html')) continue;
    if (/ style="|<style|<script>/.test(text)) broken.push(page);
    for (const [, link] of text.matchAll(/ (?:href|src)="(?!https?:)([^"]*)"/g)) {
      const [file, anchor] = new URL(link!, page).href.split('#');
      if (!texts.get(file!)?.includes(anchor ? ` id="${anchor}"` : '')) broken.push(`${page}: ${link}`);
    }
  }
  expect(files).toContain('operations/outage-recovery.html');
  expect(broken).toEqual([]);
});

test('below a prefix, a page of the UI leads to its section, and the keyboard searches', async () => {
  const proxy = await startProxy(server.address, '/tools/cron');
  onTestFinished(proxy.close);
  const seen = await open('/pools', {}, proxy.base);
  const { page } = seen;
  const help = page.getByRole('link', { name: 'Help for this page' });
  await page.goto(await help.evaluate((link: HTMLAnchorElement) => link.href));
  expect(await page.title()).toMatch(/^Pools/);
  await checkLook(page, 'manual');

  await page.emulateMedia({ colorScheme: 'dark' });
  expect(await violations(page)).toEqual([]);
  await page.keyboard.press('Control+k');
  await page.getByLabel('Search the manual').fill('quorum_lost');
  await page.locator('.results a').first().waitFor();
  await checkLook(page, 'manual-search');
  await page.keyboard.press('ArrowDown');
  await page.keyboard.press('Enter');
  await page.waitForURL(/\/tools\/cron\/docs\/operations\/troubleshooting.html#quorum_lost$/);
  await finish(seen);
});

test('on a phone and from a disk, the menu and the search work', async () => {
  const seen = await open('/settings', { viewport: { width: 375, height: 812 } });
  await seen.page.getByRole('heading', { name: 'Keyboard shortcuts' }).waitFor();
  await seen.page.getByRole('link', { name: 'Help for this page' }).click({ trial: true });
  const page = await seen.page.context().newPage();
  await page.goto(`${SITE}index.html`);
  await page.getByRole('button', { name: 'Menu' }).click();
  await page.getByLabel('Pages').getByRole('link', { name: 'Drills' }).click();
  await page.waitForURL(/drills.html$/);
  await openFirstResult(page, 'how do I pause a poool', /pools.html#pausing-a-pool$/);
  await finish(seen);
});

test.each([true, false])('a button copies commands or a file (clipboard API: %s)', async (hasApi) => {
  const seen = await open('/settings', { permissions: ['clipboard-read', 'clipboard-write'] });
  const page = await seen.page.context().newPage();
  await page.goto(`${SITE}dependencies.html`);
  // A page that is served over plain HTTP cannot use the API.
  if (!hasApi) await page.evaluate('navigator.clipboard.writeText = undefined');
  async function copied(text: string) {
    const block = page.locator('figure', { hasText: text });
    await block.getByRole('button', { name: 'Copy' }).click();
    await block.getByRole('button', { name: 'Copied' }).waitFor();
    return page.evaluate(() => navigator.clipboard.readText());
  }
  expect(await copied('dkron job apply')).toBe(
    'dkron job apply chain.yaml\ndkron job run fetch --wait\ndkron job logs load',
  );
  expect(await copied('parent_job: fetch')).toMatch(/^- name: fetch\n.*echo loaded}$/s);
  await finish(seen);
});
