// Chromium with a page that may talk to one origin only, and whose faults fail the test.
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';
import { expect } from 'vitest';

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
/** `./dev soak` uses the full sizes, and checks speed. */
export const IS_SOAK = process.env.DKRON_SOAK === '1';
const SCREENSHOTS = process.env.DKRON_SCREENSHOTS;
const EXPECTED = /status of (4\d\d|503)/; // The browser's own lines on what a server refuses or does not have.

export function launch(flags: string[] = []): Promise<Browser> {
  // The shell has the same engine, but spends no time on a window that nobody sees.
  const folders = (process.env.PATH ?? '').split(':');
  const places = ['chromium-headless-shell', 'chromium'].flatMap((name) =>
    folders.map((folder) => join(folder, name)),
  );
  const executablePath = places.find((place) => existsSync(place));
  if (!executablePath) throw new Error('chromium is not on the PATH: run packaging/install-deps');
  return chromium.launch({
    executablePath,
    args: [
      '--disable-gpu', // An emulated GPU is slow on a busy machine.
      '--disable-quic',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
      '--no-first-run',
      ...flags,
    ],
  });
}

export interface Visit {
  page: Page;
  faults: string[];
  close(): Promise<void>;
}

/** `base` ends with "/ui/". */
export async function visit(
  browser: Browser,
  base: string,
  route: string,
  options: BrowserContextOptions = {},
): Promise<Visit> {
  const context = await browser.newContext({
    viewport: { width: 1360, height: 900 },
    timezoneId: 'UTC',
    locale: 'en-GB',
    ...options,
  });
  const page = await context.newPage();
  const faults: string[] = [];
  const prefix = base.slice(0, -'ui/'.length);
  page.on('pageerror', (error) => faults.push(String(error.stack)));
  page.on('console', (message) => {
    if (message.type() === 'error' && !EXPECTED.test(message.text())) faults.push(message.text());
  });
  page.on('request', (request) => {
    if (!request.url().startsWith(prefix) && !request.url().startsWith('blob:'))
      faults.push(`asked ${request.url()}`);
  });
  await page.goto(`${base}#${route}`);
  return { page, faults, close: () => context.close() };
}

/**
 * What axe finds against WCAG 2.2 AA and its own best practices. It looks at the whole page at once: what a bar
 * at the edge covers can be scrolled from under it, which axe would count as a target that is too small.
 */
export async function violations(page: Page): Promise<string[]> {
  const size = page.viewportSize()!;
  const whole = await page.evaluate(() => document.documentElement.scrollHeight);
  await page.setViewportSize({ width: size.width, height: Math.min(Math.max(whole, size.height), 5000) });
  const found = await axeFindings(page);
  await page.setViewportSize(size);
  return found;
}

async function axeFindings(page: Page): Promise<string[]> {
  if (!(await page.evaluate(() => 'axe' in window))) await page.evaluate(AXE);
  return page.evaluate(async () => {
    const result = await (window as any).axe.run(document, {
      runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice'],
      resultTypes: ['violations'], // Describing the elements that pass takes most of the time.
    });
    return result.violations.flatMap((violation: any) =>
      violation.nodes
        .slice(0, 3)
        .map((node: any) => `${violation.id}: ${node.html.slice(0, 160)} ${node.failureSummary}`),
    );
  });
}

/** Saves a picture for people to look at, if DKRON_SCREENSHOTS names a directory. No test reads it. */
export async function screenshot(page: Page, name: string) {
  if (!SCREENSHOTS) return;
  mkdirSync(SCREENSHOTS, { recursive: true });
  await page.screenshot({ path: join(SCREENSHOTS, `${name}.png`) });
}

export async function finish(visited: Visit) {
  expect(visited.faults).toEqual([]);
  await visited.close();
}

/** Checks accessibility, and that neither the page nor a dialog is wider than a phone. */
export async function checkLook(page: Page, name: string) {
  const size = page.viewportSize()!;
  await screenshot(page, name);
  expect(await violations(page)).toEqual([]);
  await page.setViewportSize({ width: 375, height: 812 });
  await screenshot(page, `${name}-phone`);
  expect(await overflow(page), `${name} is too wide for a phone`).toBe(0);
  await page.setViewportSize(size);
}

/** By how many pixels the page or an open dialog scrolls sideways. */
export const overflow = (page: Page) =>
  page.evaluate(() =>
    Math.max(
      ...[...document.querySelectorAll('html, dialog')].map((box) => box.scrollWidth - box.clientWidth),
    ),
  );

/** Opens groups of the job form that are closed. */
export async function openGroups(page: Page, ...titles: string[]) {
  for (const title of titles)
    await page.locator('details:not([open]) > summary').getByText(title, { exact: true }).click();
}
