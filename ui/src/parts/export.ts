// The jobs list as a table for spreadsheets.
import { allJobs } from '../api/client';
import { schedulesOf } from '../lib/draft';

const COLUMNS = [
  'name',
  'displayname',
  'schedule',
  'timezone',
  'parent_job',
  'status',
  'disabled',
  'next',
  'last_success',
  'last_error',
  'success_count',
  'error_count',
  'owner',
  'owner_email',
  'executor',
  'retries',
  'concurrency',
  'pool',
] as const;

/** A spreadsheet takes what begins like a formula for one. */
export function csvCell(value: unknown): string {
  const text = String(value ?? '');
  const safe = /^[=+\-@\t\r]/.test(text) && typeof value === 'string' ? `'${text}` : text;
  return /[",\n\r]/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe;
}

export async function exportJobs(search: string) {
  const lines = [COLUMNS.join(',')];
  for await (const job of allJobs(search)) {
    job.schedule = schedulesOf(job).join('; ');
    lines.push(COLUMNS.map((column) => csvCell(job[column])).join(','));
  }
  save(new Blob([`${lines.join('\r\n')}\r\n`], { type: 'text/csv' }), 'jobs.csv');
}

export function save(content: Blob, name: string) {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(content);
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 10_000);
}
