import { expect, test } from 'vitest';
import { withoutHash } from './cron';
import { describeSchedule } from './words';

test.each([
  ['0 30 2 * * *', 'Every day at 02:30'],
  ['15 30 2 * * *', 'Every day at 02:30:15'],
  ['0 0 9,12,18 * * *', 'Every day at 09:00, 12:00 and 18:00'],
  ['0 0 9 * * 1-5', 'At 09:00, on weekdays'],
  ['0 0 9 * * MON', 'At 09:00, on Monday'],
  ['0 0 9 1 * *', 'At 09:00, on day 1 of the month'],
  ['0 0 9 1,15 * *', 'At 09:00, on days 1 and 15 of the month'],
  ['0 0 9 * * 0,6', 'At 09:00, on weekends'],
  ['0 0 9 1 jan *', 'At 09:00, on day 1 of January'],
  ['0 0 9 * 6-8 *', 'At 09:00, in June, July and August'],
  ['0 0 12 13 * FRI', 'At 12:00, on day 13 or on Friday'],
  ['0 */5 * * * *', 'Every 5 minutes'],
  ['0 2/5 * * * *', 'Every 5 minutes'],
  ['0 * * * * *', 'Every minute'],
  ['*/10 * * * * *', 'Every 10 seconds'],
  ['* * * * * *', 'Every second'],
  ['0 17 * * * *', 'Every hour at :17'],
  ['0 0 */2 * * *', 'Every 2 hours'],
  ['0 0 9-17 * * 1-5', 'Every hour from 09:00 to 17:00, on weekdays'],
  ['0 */15 9-17 * * *', 'Every 15 minutes from 09:00 to 17:59'],
  ['TZ=Europe/Berlin 0 30 2 * * *', 'Every day at 02:30'],
  ['@hourly', 'Every hour'],
  ['@daily', 'Every day at 00:00'],
  ['@yearly', 'At 00:00, on day 1 of January'],
  ['@every 1h30m', 'Every 1 h 30 min'],
  ['@every 90s', 'Every 1 min 30 s'],
  ['@manually', 'Manual only'],
  ['', 'Manual only'],
])('%s is "%s"', (expression, words) => expect(describeSchedule(expression)).toBe(words));

test.each([
  '* * * * *',
  '@reboot',
  '0 0 25 * * *',
  '@every 1y',
  '@at 2035-01-02T15:04:00',
  '0 0 9 * * 7',
  '@at tomorrow',
  '0 0 9-8 * * *',
  'x',
])('%s is left to the server', (expression) => expect(describeSchedule(expression)).toBe(''));

test('a value that hangs on the name is shown as it will be', () => {
  expect(describeSchedule('0 0 ~ * * *', 'test_job')).toBe('Every day at 18:00');
  expect(describeSchedule('~ ~ ~ * * *', 'backup')).toBe('Every day at 06:30:30');
});

test('one time is told in the zone that was asked for', () => {
  expect(describeSchedule('@at 2031-07-01T10:00:00Z', '', 'Europe/Berlin')).toBe(
    'Once on 1 Jul 2031, 12:00:00',
  );
  expect(describeSchedule('@after 2031-07-01T10:00:00Z <PT2H', '', 'UTC')).toBe(
    'Once on 1 Jul 2031, 10:00:00, or up to PT2H late',
  );
});

test('an expression without "~" means the same to those who do not know the name', () => {
  expect(withoutHash('0 0 ~ * * *', 'test_job')).toBe('0 0 18 * * *');
  expect(withoutHash('TZ=Europe/Madrid 0 0 1 * ~ *', 'test_job')).toBe('TZ=Europe/Madrid 0 0 1 * 7 *');
  expect(withoutHash('0  0 9 * * *', 'x')).toBe('0  0 9 * * *');
});
