// Asks the built site's search what readers ask, and checks the page of the first result.
// Usage: node manual/search.test.js SITE. If a question fails, improve the page's title or text.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { argv } from 'node:process';
import { test } from 'node:test';
import { runInThisContext } from 'node:vm';

const QUESTIONS = {
  'why did my job not run': 'ledger.html',
  'depend on another job': 'dependencies.html',
  'slack alert': 'notifications.html',
  overlap: 'concurrency.html',
  timeout: 'timeouts.html',
  'job ran twice': 'operations/troubleshooting.html',
  'no leader': 'operations/troubleshooting.html',
  'retry a failed job': 'retries.html',
  timezone: 'time-zones.html',
  'skip holidays': 'calendars.html',
  'run on one node': 'choosing-nodes.html',
  'import crontab': 'convert.html',
  'how do I install': 'operations/install.html',
  backup: 'operations/backup.html',
  'restore a deleted job': 'operations/restore.html',
  'who changed a job': 'operations/audit.html',
  'api token': 'operations/access-control.html',
  prometheus: 'operations/prometheus.html',
  'remove a node': 'operations/cluster.html',
  downgrade: 'operations/rollback.html',
};

globalThis.window = globalThis;
runInThisContext(readFileSync(join(argv[2], 'search-index.js'), 'utf8'));
const search = await globalThis.loadManualSearch();

for (const [question, page] of Object.entries(QUESTIONS)) {
  test(question, () => {
    const best = search(question)
      .slice(0, 3)
      .map(({ id }) => id);
    assert.equal(best[0]?.split('#')[0], page, `Expected ${page} first, but found: ${best.join(', ')}`);
  });
}
