// Conditions that are shown above every page for as long as they last.
import { type ReactNode, useEffect } from 'react';
import { Link } from 'react-router';
import { useHealth, useRecoveryStatus } from '../api/cluster';
import { connectionSince, useConnection } from '../api/live';
import { usePause, useReadiness } from '../api/queries';
import { isFenced, noLeaderReason, whyNoWrites } from '../lib/leaderless';
import { formatClock, formatDuration } from '../lib/time';
import { Allowed } from './allowed';
import { Icon } from './icon';
import { askResume } from './resume-dialog';
import { useNow } from './time';
import { writeBlock, WriteButton } from './write-button';

/** A phone shows only the title, because the banners stay on the screen. */
function Banner(props: { title: string; text: string; isError?: boolean; action?: ReactNode }) {
  return (
    <div
      className={`banner ${props.isError ? 'error' : 'warning'}`}
      role={props.isError ? 'alert' : 'status'}
    >
      <Icon name="alert" />
      <span>
        <strong>{props.title}</strong> <span className="wide-only">{props.text}</span>
      </span>
      {props.action ?? (
        <Allowed to="GET /v1/members">
          <Link to="/cluster">What to do</Link>
        </Allowed>
      )}
    </div>
  );
}

function Lost() {
  useNow();
  const since = connectionSince();
  return (
    <div className="banner error" role="alert">
      <Icon name="alert" />
      <span>
        <strong>No connection</strong> since {formatClock(new Date(since))} (
        {formatDuration(Date.now() - since)}). The data shown may be stale. Reconnecting …
      </span>
    </div>
  );
}

export function Banners() {
  const connection = useConnection();
  const ready = useReadiness().data;
  const isReadOnly = usePause().data?.paused;
  const isPaused = useHealth().data?.scheduler_paused;
  const fenced = useRecoveryStatus().data?.fenced_servers.map((server) => server.name) ?? [];
  const block = whyNoWrites(ready);
  useEffect(() => writeBlock.set(block), [block]);
  if (connection === 'lost') return <Lost />;
  if (isFenced(ready))
    return (
      <Banner
        isError
        title="This server is fenced. Changes are disabled."
        text="The cluster was recovered without it. It launches no jobs and shows its old data."
      />
    );
  return (
    <>
      {ready && !ready.leader && (
        <Banner
          isError
          title="No leader: no new runs can start. Changes are disabled."
          text={noLeaderReason(ready)}
        />
      )}
      {fenced.length > 0 && (
        <Banner
          title={`${fenced.join(', ')} ${fenced.length > 1 ? 'are' : 'is'} fenced.`}
          text="A fenced server may have jobs that this cluster lacks."
        />
      )}
      {isPaused && (
        <Banner
          title="The scheduler is paused."
          text="No scheduled runs start. You can still edit jobs and run them manually."
          action={
            <WriteButton needs="POST /v1/scheduler/resume" className="small" onClick={askResume}>
              Resume …
            </WriteButton>
          }
        />
      )}
      {isReadOnly && (
        <Banner
          title="Read-only mode is on."
          text="Jobs keep running, but you cannot create or edit them."
          action={
            <Allowed to="POST /v1/unpause">
              <Link to="/cluster">Turn off</Link>
            </Allowed>
          }
        />
      )}
    </>
  );
}
