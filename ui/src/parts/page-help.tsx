// The link from each page to its section of the manual.
import { useLocation } from 'react-router';
import { ManualLink } from './manual-link';

const SECTIONS: [RegExp, string][] = [
  [/^\/$/, 'docs/web-ui.md#overview'],
  [/^\/jobs$/, 'docs/web-ui.md#the-list-of-jobs'],
  [/^\/jobs\/create$/, 'docs/web-ui.md#creating-a-job'],
  [/^\/pipelines|\/show\/pipeline/, 'docs/web-ui.md#pipelines'],
  [/\/show\/executions/, 'docs/web-ui.md#runs-of-one-job'],
  [/^\/jobs\//, 'docs/jobs.md#fields'],
  [/^\/runs/, 'docs/web-ui.md#runs-of-all-jobs'],
  [/^\/alerts/, 'docs/web-ui.md#alerts'],
  [/^\/cluster/, 'docs/web-ui.md#cluster'],
  [/^\/calendars/, 'docs/calendars.md'],
  [/^\/notifications/, 'docs/notifications.md#delivery'],
  [/^\/pools/, 'docs/pools.md'],
  [/^\/security\/policies/, 'docs/operations/access-control.md#policies'],
  [/^\/security\/secrets/, 'docs/operations/secrets.md'],
  [/^\/security\/audit/, 'docs/operations/audit.md'],
  [/^\/security/, 'docs/operations/access-control.md#tokens'],
  [/^\/settings/, 'docs/web-ui.md#settings'],
];

/** Without `section`, the address of the page chooses it. */
export function PageHelp({ section }: { section?: string }) {
  const { pathname } = useLocation();
  const own = SECTIONS.find(([pattern]) => pattern.test(pathname))?.[1];
  return (
    <footer className="page-help">
      <ManualLink section={section ?? own ?? 'docs/web-ui.md'}>Help for this page</ManualLink>
    </footer>
  );
}
