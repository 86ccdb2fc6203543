import { expect, test } from 'vitest';
import type { Destination } from '../api/alerts';
import { settingsOf, splitPatterns } from './alerts';

test.each([
  ['', []],
  ['*', ['*']],
  [' billing-*,  !billing-test report ', ['billing-*', '!billing-test', 'report']],
  ['{a,b}-*, c', ['{a,b}-*', 'c']],
])('"%s" has the patterns %j', (text, patterns) => expect(splitPatterns(text)).toEqual(patterns));

test('the settings of a destination have everything that a request would otherwise reset', () => {
  const settings = {
    format: 'webhook',
    jobs: [],
    events: ['owed'],
    min_severity: 'error',
    remind_after: '4h0m0s',
    template: '{}',
    disabled: true,
  } satisfies Partial<Destination>;
  const state = { target: 'https://a', sends: '', encrypted: true, open_incidents: 1 };
  expect(settingsOf({ name: 'ops', ...settings, ...state, changed_at: '', changed_by: '' })).toEqual(
    settings,
  );
});
