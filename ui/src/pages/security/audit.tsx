// The audit log, newest first. The server filters it.
import { useDeferredValue, useState } from 'react';
import { keepPreviousData, useInfiniteQuery } from '@tanstack/react-query';
import { get } from '../../api/client';
import { Select, TextField } from '../../parts/fields';
import { Moment } from '../../parts/time';
import { Listing } from './parts';

interface AuditRecord {
  time: string;
  caller: string;
  address?: string;
  action: string;
  target?: string;
  result: string;
  detail?: string;
}

const PAGE = 100;
const KINDS = ['write', 'run', 'login', 'recovery', 'export', 'read'];
const RESULTS = ['ok', 'unchanged', 'denied', 'failed', 'unknown'];
const AGES: [string, string][] = [
  ['', 'Any time'],
  ['1h', 'Last hour'],
  ['24h', 'Last 24 hours'],
  ['168h', 'Last 7 days'],
];
const anyOf = (names: string[]): [string, string][] => ['', ...names].map((name) => [name, name || 'Any']);

export function Audit() {
  const [filter, setFilter] = useState({ kind: '', result: '', since: '', caller: '', target: '' });
  const field = (name: keyof typeof filter) => ({
    value: filter[name],
    onChange: (value: string) => setFilter({ ...filter, [name]: value }),
  });
  const search = useDeferredValue(filter);
  const records = useInfiniteQuery({
    queryKey: ['audit', search],
    queryFn: ({ signal, pageParam }) =>
      get<AuditRecord[]>(
        `v1/audit?${new URLSearchParams({ ...search, limit: String(PAGE), until: pageParam })}`,
        signal,
      ),
    initialPageParam: '',
    getNextPageParam: (page) => (page.length === PAGE ? page.at(-1)!.time : undefined),
    placeholderData: keepPreviousData,
  });
  return (
    <div className="stack">
      <div className="audit-filters">
        <Select label="Kind" options={anyOf(KINDS)} {...field('kind')} />
        <Select label="Result" options={anyOf(RESULTS)} {...field('result')} />
        <Select label="Period" options={AGES} {...field('since')} />
        <TextField label="Caller" placeholder="Part of a name" {...field('caller')} />
        <TextField label="Target" placeholder="Exact name" {...field('target')} />
      </div>
      <Listing
        title="Audit log"
        action={
          <button type="button" className="small" onClick={() => void records.refetch()}>
            Refresh
          </button>
        }
        rows={records.data?.pages.flat()}
        error={records.error}
        empty="No records match."
        columns={[
          ['Time', (record) => <Moment at={record.time} />],
          ['Caller', (record) => record.caller],
          ['From', (record) => record.address],
          ['Action', (record) => <code>{record.action}</code>],
          ['Target', (record) => record.target],
          [
            'Result',
            ({ result }) => (
              <span className={['ok', 'unchanged'].includes(result) ? '' : 'failures'}>{result}</span>
            ),
          ],
          ['Detail', (record) => <span className="soft">{record.detail}</span>],
        ]}
      >
        {records.hasNextPage && (
          <div className="row">
            <button type="button" onClick={() => void records.fetchNextPage()}>
              Show older records
            </button>
          </div>
        )}
      </Listing>
    </div>
  );
}
