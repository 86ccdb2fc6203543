// All jobs: the server filters, sorts and pages.
import { useEffect, useState } from 'react';
import { useNavigate, useSearchParams } from 'react-router';
import { useQuery } from '@tanstack/react-query';
import { useMayCall } from '../api/permissions';
import { jobsPage } from '../api/queries';
import { useView } from '../api/view';
import { type Filter, filterAddress, readFilter, searchOf } from '../lib/filter';
import { recall, remember } from '../lib/storage';
import { messageOf } from '../parts/actions';
import { exportJobs } from '../parts/export';
import { Icon } from '../parts/icon';
import { Menu, tell } from '../parts/overlay';
import { WriteButton } from '../parts/write-button';
import { FilterChips, SearchField } from './jobs/filters';
import { Selection, SelectionBar } from './jobs/selection';
import { Head, PAGE, Rows } from './jobs/table';

const KEY = 'dkron.jobs';

/** The list as it was left. */
export const lastJobsAddress = () => recall(KEY) ?? '/jobs';

const currentFilter = () => readFilter(new URLSearchParams(window.location.hash.split('?')[1]).get('filter'));

export function JobsPage() {
  const navigate = useNavigate();
  const mayCall = useMayCall();
  const [parameters] = useSearchParams();
  const filter = readFilter(parameters.get('filter'));
  const sort = parameters.get('sort') ?? 'name';
  const order = parameters.get('order') ?? 'ASC';
  const inView = { ...useView(), ...filter };
  const search = searchOf(inView, sort, order);
  const [selection, setSelection] = useState<Selection>(Selection.none);

  const go = (update: (filter: Filter) => Filter, nextSort = sort, nextOrder = order) => {
    const address = filterAddress(update(currentFilter()));
    const isDefault = nextSort === 'name' && nextOrder === 'ASC';
    const to = isDefault
      ? address
      : `${address}${address.includes('?') ? '&' : '?'}sort=${nextSort}&order=${nextOrder}`;
    setSelection(Selection.none);
    navigate(to, { replace: true });
  };
  useEffect(() => {
    const query = parameters.toString();
    remember(KEY, query ? `/jobs?${query}` : '/jobs');
  }, [parameters]);
  const exportAll = () =>
    exportJobs(search).catch((error) => tell(`Could not export the jobs: ${messageOf(error)}`, true));
  // The rows stay until those of the next filter are there.
  const first = useQuery(jobsPage(search, 0, PAGE));
  const [shown, setShown] = useState(search);
  if (shown !== search && !first.isPending) setShown(search);
  const total = first.data?.total ?? 0;

  return (
    <div className="page jobs">
      <header className="page-head">
        <h1>Jobs</h1>
        <SearchField filter={filter} choose={go} />
        <Menu
          label="More"
          items={[
            {
              icon: 'calendar',
              text: 'Calendars',
              isHidden: !mayCall('GET /v1/calendars'),
              action: () => navigate('/calendars'),
            },
            {
              icon: 'busy',
              text: 'Pools',
              isHidden: !mayCall('GET /v1/waiting'),
              action: () => navigate('/pools'),
            },
            { icon: 'download', text: 'Export as CSV', action: () => void exportAll() },
          ]}
        >
          <Icon name="more" />
        </Menu>
        <WriteButton needs="POST /v1/jobs" className="primary" onClick={() => navigate('/jobs/create')}>
          <Icon name="plus" size={16} />
          New job
        </WriteButton>
      </header>
      <FilterChips filter={filter} choose={go} />
      <div
        role="table"
        aria-label="Jobs"
        aria-rowcount={total + 1}
        aria-busy={shown !== search}
        className="jobs-table"
      >
        <div role="rowgroup">
          <Head
            sort={sort}
            order={order}
            choose={(nextSort, nextOrder) => go((now) => now, nextSort, nextOrder)}
          />
        </div>
        <Rows
          key={shown}
          search={shown}
          isFiltered={shown !== searchOf({}, sort, order)}
          selection={selection}
          setSelection={setSelection}
        />
      </div>
      <SelectionBar
        selection={selection}
        setSelection={setSelection}
        total={total}
        search={new URLSearchParams(inView).toString()}
      />
    </div>
  );
}
