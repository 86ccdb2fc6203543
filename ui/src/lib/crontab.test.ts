import { expect, test } from 'vitest';
import { fromCrontab } from './crontab';

test.each([
  [' 30  2\t* * mon-fri ', { schedule: '0 30 2 * * mon-fri', differs: false }],
  ['CRON_TZ=Asia/Tokyo */5 * */2 * *', { schedule: 'CRON_TZ=Asia/Tokyo 0 */5 * */2 * *', differs: false }],
  ['0 0 1 * 1', { schedule: '0 0 0 1 * 1', differs: false }],
  ['0 0 */2 * 1', { schedule: '0 0 0 */2 * 1', differs: true }],
  ['0 30 2 * * *', null],
  ['every day at half past', null],
])('the conversion of %j', (text, expected) => expect(fromCrontab(text)).toEqual(expected));
