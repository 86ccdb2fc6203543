// One server and one browser for all tests of a file.
import type { Browser, BrowserContextOptions } from 'playwright-core';
import { afterAll, beforeAll } from 'vitest';
import { launch, visit } from './browser';
import { Server } from './server';

const PREPARE_MS = 240_000;

/** `prepare` runs once, before the first test. */
export function useServer(prepare?: (server: Server) => Promise<unknown>, flags: string[] = []) {
  const server = new Server();
  server.flags = flags;
  let browser: Browser;
  beforeAll(async () => {
    [browser] = await Promise.all([launch(), server.start()]);
    await prepare?.(server);
  }, PREPARE_MS);
  afterAll(async () => {
    await browser?.close();
    await server.close();
  });
  return {
    server,
    /** `base` ends with "/ui/"; the server's own unless given. */
    open: (route: string, options?: BrowserContextOptions, base = `${server.address}/ui/`) =>
      visit(browser, base, route, options),
  };
}
