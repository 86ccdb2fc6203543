// The frame around all pages, and which address shows which page.
import { Component, type ReactNode, useEffect, useRef, useState } from 'react';
import { Link, NavLink, Navigate, Route, Routes, useLocation } from 'react-router-dom';
import { useConnection } from './api/live';
import { useBusy } from './api/queries';
import { useIsRefused } from './api/token';
import { Banners } from './parts/banners';
import { Icon, type IconName, Logo } from './parts/icon';
import { Overlays } from './parts/overlay';
import { Palette } from './parts/palette';
import { ResumeDialog } from './parts/resume-dialog';
import { RunDialogs } from './parts/run-dialog';
import { useScrollMemory } from './lib/scroll';
import { BusyPage } from './pages/busy';
import { CalendarsPage } from './pages/calendars';
import { ClusterPage } from './pages/cluster';
import { EditPage } from './pages/edit';
import { JobPage } from './pages/job';
import { JobsPage, lastJobsAddress } from './pages/jobs';
import { Overview } from './pages/overview';
import { SettingsPage } from './pages/settings';
import { SignInPage } from './pages/sign-in';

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
    <NavLink to={to} end={end}>
      <Icon name={icon} />
      <span>{text}</span>
      {!!count && (
        <span className="count" aria-label={`${count} running`}>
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

function Header({ openPalette }: { openPalette: () => void }) {
  const connection = useConnection();
  const running = useBusy().data?.total;
  useLocation(); // The address of the jobs list changes with the page.
  return (
    <header className="bar">
      <Link to="/" className="brand" aria-label="Dkron home">
        <Logo />
        <span>Dkron</span>
      </Link>
      <nav aria-label="Pages">
        <Place to="/" end icon="overview" text="Overview" />
        <Place to={lastJobsAddress()} icon="jobs" text="Jobs" />
        <Place to="/busy" icon="busy" text="Running" count={running} />
        <Place to="/cluster" icon="cluster" text="Cluster" />
        <Place to="/settings" icon="settings" text="Settings" />
      </nav>
      <button type="button" className="finder" onClick={openPalette} aria-keyshortcuts="Control+K Meta+K">
        <Icon name="search" size={16} />
        <span>Search</span>
        <kbd>{isMac ? '⌘' : 'Ctrl'} K</kbd>
      </button>
      <span className={`connection ${connection}`} title={CONNECTION_NAMES[connection]} role="status">
        <i />
        <span>{connection === 'live' || connection === 'lost' ? CONNECTION_NAMES[connection] : ''}</span>
      </span>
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
    <Route path="/busy" element={<BusyPage />} />
    <Route path="/cluster" element={<ClusterPage />} />
    <Route path="/calendars" element={<CalendarsPage />} />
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

export function App() {
  const [hasPalette, setPalette] = useState(false);
  const { pathname } = useLocation();
  const isRefused = useIsRefused();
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
    const title = main.current?.querySelector('h1')?.textContent;
    document.title = title ? `${title} · Dkron` : 'Dkron';
    if (!isFirst.current) {
      if (!main.current?.contains(document.activeElement)) main.current?.focus({ preventScroll: true });
    }
    isFirst.current = false;
  }, [pathname]);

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
        <Guard place={pathname}>{isRefused ? <SignInPage /> : <Pages />}</Guard>
      </main>
      {hasPalette && <Palette onClose={() => setPalette(false)} />}
      <RunDialogs />
      <ResumeDialog />
      <Overlays />
    </>
  );
}
