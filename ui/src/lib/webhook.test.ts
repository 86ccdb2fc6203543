import { expect, test } from 'vitest';
import { hasHiddenWebhook, hideWebhook, restoreWebhook, webhookOf } from './webhook';

const job = (notify_webhook: string) => ({ name: 'a', metadata: { team: 'web', notify_webhook } });
const STORED = job('https://hooks.example.com/services/secret');

test.each([
  ['https://hooks.example.com/services/secret', 'https://hooks.example.com/(hidden)'],
  ['http://user:secret@[::1]:8080?token=secret#secret', 'http://[::1]:8080/(hidden)'],
  ['hooks.example.com/secret', '(hidden)'],
  ['secret:secret@example.com', '(hidden)'],
])('%s is shown as %s', (url, shown) => expect(hideWebhook(job(url))).toEqual(job(shown)));

test('a job without a webhook stays as it is', () => {
  for (const plain of [{}, { metadata: null }, { metadata: { team: 'web' } }]) {
    expect(hideWebhook(plain)).toBe(plain);
    expect(restoreWebhook(plain, plain)).toBe(plain);
    expect(hasHiddenWebhook(plain)).toBe(false);
  }
});

test('a comparison shows that the hidden part has changed', () => {
  expect(webhookOf(hideWebhook(job('https://hooks.example.com/other'), STORED))).toMatch(/\(changed\)$/);
  expect(hideWebhook(STORED, STORED)).toEqual(hideWebhook(STORED));
});

test('an edit keeps the URL unless it replaces or removes it', () => {
  expect(restoreWebhook({ ...hideWebhook(STORED), name: 'b' }, STORED)).toEqual({ ...STORED, name: 'b' });
  expect(restoreWebhook(job('https://example.org/new'), STORED)).toEqual(job('https://example.org/new'));
  expect(restoreWebhook({ metadata: null }, STORED)).toEqual({ metadata: null });
});

test('an edited placeholder is recognized', () => {
  expect(hasHiddenWebhook(restoreWebhook(job('https://example.org/(hidden)'), STORED))).toBe(true);
  expect(hasHiddenWebhook(restoreWebhook(hideWebhook(STORED), STORED))).toBe(false);
});
