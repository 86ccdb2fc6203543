// The Cluster page shows the result of scheduled drills.
import { onTestFinished, test } from 'vitest';
import { checkLook, finish, launch, visit } from './browser';
import { Server } from './server';

test('a proven restore is shown with its age and length', async () => {
  const server = new Server('node1');
  const browser = await launch();
  onTestFinished(async () => void (await Promise.all([browser.close(), server.close()])));
  server.flags = ['--snapshot-continuous', '--drill-interval=2s'];
  await server.start();

  const seen = await visit(browser, `${server.address}/ui/`, '/cluster');
  await seen.page.getByText(/Restore proven .+, in \d/).scrollIntoViewIfNeeded();
  await checkLook(seen.page, 'drills');
  await finish(seen);
});
