// The frame around all pages, and which address shows which page.
import { Component, type ReactNode, useEffect, useRef, useState } from 'react';
import { Link, NavLink, Navigate, Route, Routes, useLocation } from 'react-router';
import { useConnection } from './api/live';
import { useBusy } from './api/queries';
import { session } from './api/session';
import { useInView, useViewText } from './api/view';
import { Account } from './parts/account';
import { Allowed } from './parts/allowed';
import { Banners } from './parts/banners';
import { Icon, type IconName, Logo } from './parts/icon';
import { later, updateTitle } from './parts/later';
import { Overlays } from './parts/overlay';
import { OwedDialogs } from './parts/owed-dialogs';
import { PageHelp } from './parts/page-help';
import { Palette } from './parts/palette';
import { ResumeDialog } from './parts/resume-dialog';
import { ResumeRunDialogs } from './parts/resume-run';
import { RunDialogs } from './parts/run-dialog';
import { RUNNING_ADDRESS } from './lib/addresses';
import { usePage, useScrollMemory } from './lib/scroll';
import { JobPage } from './pages/job';
import { JobsPage, lastJobsAddress } from './pages/jobs';
import { Overview } from './pages/overview';
import { useSecurityTabs } from './pages/security/tabs';
import { ViewMenu } from './parts/view-menu';

const AlertsPage = later(() => import('./pages/alerts'));
const CalendarsPage = later(() => import('./pages/calendars'));
const ClusterPage = later(() => import('./pages/cluster'));
const EditPage = later(async () => ({ default: (await import('./pages/edit')).EditPage }));
const PipelinesPage = later(() => import('./pages/pipelines'));
const NotificationsPage = later(() => import('./pages/notifications'));
const PoolsPage = later(() => import('./pages/pools'));
const RunsPage = later(() => import('./pages/runs'));
const SecurityPage = later(() => import('./pages/security'));
const SettingsPage = later(() => import('./pages/settings'));
const SignInPage = later(() => import('./pages/sign-in'));

const isMac = /Mac|iPhone|iPad/.test(navigator.userAgent);

function Place({
  to,
  icon,
  text,
  count,
  end,
}: {
  to: string;
  icon: IconName;
  text: string;
  count?: number;
  end?: boolean;
}) {
  return (
    <NavLink to={to} end={end} title={count ? `${count} running` : undefined}>
      <Icon name={icon} />
      <span>{text}</span>
      {!!count && (
        <span className="count" aria-hidden="true">
          {count > 999 ? '999+' : count}
        </span>
      )}
    </NavLink>
  );
}

const CONNECTION_NAMES = {
  connecting: 'Connecting',
  live: 'Live',
  polling: 'Updated every 5 s',
  lost: 'No connection',
};

const Brand = () => (
  <Link to="/" className="brand" aria-label="Dkron home">
    <Logo />
    <span>Dkron</span>
  </Link>
);

function Header({ openPalette }: { openPalette: () => void }) {
  const connection = useConnection();
  const running = useInView(useBusy().data?.rows)?.length;
  const hasSecurity = useSecurityTabs().length > 0;
  useLocation(); // The address of the jobs list changes with the page.
  return (
    <header className="bar">
      <Brand />
      <nav aria-label="Pages">
        <Place to="/" end icon="overview" text="Overview" />
        <Place to={lastJobsAddress()} icon="jobs" text="Jobs" />
        <Place to="/pipelines" icon="pipeline" text="Pipelines" />
        <Place to="/runs" icon="runs" text="Runs" count={running} />
        <Place to="/alerts" icon="bell" text="Alerts" />
        <Allowed to="GET /v1/members">
          <Place to="/cluster" icon="cluster" text="Cluster" />
        </Allowed>
        {hasSecurity && <Place to="/security" icon="lock" text="Security" />}
        <Place to="/settings" icon="settings" text="Settings" />
      </nav>
      <ViewMenu />
      <button type="button" className="finder" onClick={openPalette} aria-keyshortcuts="Control+K Meta+K">
        <Icon name="search" size={16} />
        <span>Search</span>
        <kbd>{isMac ? '⌘' : 'Ctrl'} K</kbd>
      </button>
      <span className={`connection ${connection}`} title={CONNECTION_NAMES[connection]} role="status">
        <i />
        <span>{connection === 'live' || connection === 'lost' ? CONNECTION_NAMES[connection] : ''}</span>
      </span>
      <Account />
    </header>
  );
}

/** A fault of one page leaves the others usable. */
class Guard extends Component<{ children: ReactNode; place: string }, { error: Error | null }> {
  state = { error: null as Error | null };
  static getDerivedStateFromError = (error: Error) => ({ error });
  componentDidUpdate(before: { place: string }) {
    if (before.place !== this.props.place && this.state.error) this.setState({ error: null });
  }
  render() {
    if (!this.state.error) return this.props.children;
    return (
      <div className="page">
        <div className="notice error" role="alert">
          <div>
            <strong>This page failed to load.</strong> {this.state.error.message}
          </div>
          <button type="button" onClick={() => this.setState({ error: null })}>
            Try again
          </button>
        </div>
      </div>
    );
  }
}

/** Which address shows which page. */
const Pages = () => (
  <Routes>
    <Route path="/" element={<Overview />} />
    <Route path="/jobs" element={<JobsPage />} />
    <Route path="/jobs/create" element={<EditPage />} />
    <Route path="/jobs/:name" element={<JobPage tab="settings" />} />
    <Route path="/jobs/:name/show" element={<JobPage tab="" />} />
    <Route path="/jobs/:name/show/:tab" element={<JobPage />} />
    <Route path="/pipelines" element={<PipelinesPage />} />
    <Route path="/runs" element={<RunsPage />} />
    <Route path="/busy" element={<Navigate to={RUNNING_ADDRESS} replace />} />
    <Route path="/alerts" element={<AlertsPage />} />
    <Route path="/cluster" element={<ClusterPage />} />
    <Route path="/calendars" element={<CalendarsPage />} />
    <Route path="/notifications" element={<NotificationsPage />} />
    <Route path="/pools" element={<PoolsPage />} />
    <Route path="/security/:tab?" element={<SecurityPage />} />
    <Route path="/settings" element={<SettingsPage />} />
    <Route path="*" element={<Navigate to="/" replace />} />
  </Routes>
);

/** Keeps --top at the height of the bar and its banners, so that sticky headers stay below them. */
function publishHeight(top: HTMLDivElement) {
  const observer = new ResizeObserver(() =>
    document.documentElement.style.setProperty('--top', `${top.offsetHeight}px`),
  );
  observer.observe(top);
  return () => observer.disconnect();
}

function SignedIn() {
  const [hasPalette, setPalette] = useState(false);
  const page = usePage();
  const view = useViewText(); // A selection of jobs must not outlive its view.
  const main = useRef<HTMLElement>(null);
  const isFirst = useRef(true);

  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      const isTyping = (event.target as HTMLElement).closest('input, textarea, select, dialog');
      const isCommand = event.key.toLowerCase() === 'k' && (event.ctrlKey || event.metaKey);
      if (isCommand || (event.key === '/' && !isTyping)) {
        event.preventDefault();
        setPalette(true);
      }
    };
    window.addEventListener('keydown', onKey);
    return () => window.removeEventListener('keydown', onKey);
  }, []);

  useScrollMemory();
  // The keyboard begins at the top of another page, too.
  useEffect(() => {
    updateTitle();
    if (!isFirst.current) {
      if (!main.current?.contains(document.activeElement)) main.current?.focus({ preventScroll: true });
    }
    isFirst.current = false;
  }, [page]);

  return (
    <>
      <button type="button" className="skip" onClick={() => main.current?.focus()}>
        Skip to content
      </button>
      <div className="top" ref={publishHeight}>
        <Header openPalette={() => setPalette(true)} />
        <Banners />
      </div>
      <main ref={main} tabIndex={-1}>
        <Guard place={page}>
          <Pages key={view} />
        </Guard>
      </main>
      <PageHelp />
      {hasPalette && <Palette onClose={() => setPalette(false)} />}
      <RunDialogs />
      <ResumeDialog />
      <ResumeRunDialogs />
      <OwedDialogs />
    </>
  );
}

/** Nothing is polled while nobody is signed in. */
export function App() {
  const { status } = session.use();
  return (
    <>
      {status === 'in' ? (
        <SignedIn />
      ) : (
        <>
          <header className="top">
            <div className="bar">
              <Brand />
            </div>
          </header>
          <main>{status === 'out' && <SignInPage />}</main>
          {status === 'out' && <PageHelp section="docs/operations/single-sign-on.md#log-in" />}
        </>
      )}
      <Overlays />
    </>
  );
}
