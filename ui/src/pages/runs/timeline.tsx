// Runs over time, with a row for each job or node. The table has the same links for the keyboard.
import { memo, type MouseEvent, useMemo, useRef, useState } from 'react';
import { Link, useNavigate } from 'react-router';
import type { History, Span } from '../../api/history';
import { countOf, formatCount } from '../../lib/count';
import { useIsPhone } from '../../lib/media';
import { useZone } from '../../lib/preferences';
import { resultState, STATE_NAMES } from '../../lib/status';
import { formatClock, formatDuration, formatTime } from '../../lib/time';
import { layOutRows, PROBLEMS, type Row, timeTicks } from '../../lib/timeline';
import { jobAddress } from '../../parts/palette';
import { addressOf, detailsOf } from './list';
import { OutageNotes } from './outages';

const FIRST_ROWS = 20;
const MORE_ROWS = 100;
const INTERRUPTIONS = { pause: 'Paused', recovery: 'Recovery', restore: 'Restore' };

function place({ from, to }: Span, range: Span) {
  const percent = (time: number) =>
    100 * Math.max(0, Math.min(1, (time - range.from) / (range.to - range.from)));
  return { left: `${percent(from)}%`, width: `${percent(to) - percent(from)}%` };
}

const Track = memo(function Track({ row, range }: { row: Row; range: Span }) {
  const navigate = useNavigate();
  const zone = useZone();
  const pitch = row.lanes > 1 ? 8 : 14;
  const describe = ({ run, from, to }: Row['bars'][number]) =>
    `${run.job}: ${STATE_NAMES[resultState(run.outcome, run.http_error)]}\n${formatTime(run.time, zone)}${to > from ? `, ${formatDuration(to - from)}` : ''}\n${detailsOf(run)}`;
  return (
    <div
      className="track"
      role="img"
      aria-label={`${countOf(row.problems, 'problem', 'problems')}${row.lanes > 1 ? ', overlapping runs' : ''}`}
      style={{ height: row.lanes * pitch }}
    >
      {row.bars.map((bar, i) => (
        <i
          key={i}
          className={`fill-${resultState(bar.run.outcome, bar.run.http_error)}${PROBLEMS.includes(bar.run.outcome) ? ' problem' : ''}`}
          style={{ ...place(bar, range), top: bar.lane * pitch + 1, height: pitch - 2 }}
          onPointerEnter={(event) => (event.currentTarget.title = describe(bar))}
          onClick={() => navigate(addressOf(bar.run))}
        />
      ))}
    </div>
  );
});

function bandsOf({ runs, outages = [], interruptions, next_cursor, from, to }: History) {
  return [
    ...outages.map(({ since, until }) => ({
      from: Date.parse(since),
      to: Date.parse(until),
      text: 'Outage',
    })),
    ...interruptions.map(({ kind, since, until }) => ({
      from: Date.parse(since),
      to: kind === 'pause' && !until ? to : Date.parse(until ?? since),
      text: INTERRUPTIONS[kind],
    })),
    ...(next_cursor ? [{ from, to: Date.parse(runs.at(-1)!.time), text: 'Not loaded' }] : []),
  ];
}

export function Timeline({
  history,
  byNode,
  onZoom,
}: {
  history: History;
  byNode: boolean;
  onZoom: (span: Span) => void;
}) {
  const zone = useZone();
  const rows = useMemo(() => layOutRows(history.runs, byNode, history.to), [history, byNode]);
  const [count, setCount] = useState(FIRST_ROWS);
  const [drag, setDrag] = useState<[number, number]>();
  const field = useRef<HTMLDivElement>(null);
  const ticks = timeTicks(history, useIsPhone() ? 4 : 12, zone);
  const length = history.to - history.from;
  const timeAt = ({ clientX }: MouseEvent) => {
    const { left, width } = field.current!.getBoundingClientRect();
    return history.from + Math.max(0, (clientX - left) / width) * length;
  };
  const chosen = drag &&
    Math.abs(drag[0] - drag[1]) > length / 100 && { from: Math.min(...drag), to: Math.max(...drag) };
  const label = (time: Date) => {
    const clock = formatClock(time, zone).replace(/:00$/, '');
    return clock === '00:00' ? formatTime(time, zone).split(',')[0] : clock;
  };
  return (
    <>
      <div
        className="tracks"
        onMouseDown={(event) => event.button === 0 && setDrag([timeAt(event), timeAt(event)])}
        onMouseMove={(event) => drag && setDrag(event.buttons ? [drag[0], timeAt(event)] : undefined)}
        onMouseUp={() => {
          if (chosen) onZoom(chosen);
          setDrag(undefined);
        }}
      >
        <div className="tracks-field" ref={field}>
          {ticks.map((tick) => (
            <div key={tick} className="tick" style={place({ from: tick, to: tick }, history)}>
              <span>{label(new Date(tick))}</span>
            </div>
          ))}
          {bandsOf(history).map((band, i) => (
            <div key={i} className="band" style={place(band, history)}>
              <mark
                title={`${formatTime(new Date(band.from), zone)}, ${formatDuration(band.to - band.from)}`}
              >
                {band.text}
              </mark>
            </div>
          ))}
          {chosen && <div className="band chosen" style={place(chosen, history)} />}
        </div>
        <ul aria-label="Chart">
          {rows.slice(0, count).map((row) => (
            <li key={row.name}>
              {byNode ? (
                <span>{row.name || 'Did not run'}</span>
              ) : (
                <Link to={jobAddress(row.name, 'executions')} title={row.name}>
                  {row.name}
                </Link>
              )}
              <Track row={row} range={history} />
            </li>
          ))}
        </ul>
      </div>
      <OutageNotes outages={history.outages} />
      <footer className="tracks-foot">
        {rows.length > count && (
          <button type="button" className="small" onClick={() => setCount(count + MORE_ROWS)}>
            Show more rows ({formatCount(rows.length - count)})
          </button>
        )}
        <small className="soft wide-only">Drag to zoom in. Stacked bars ran at the same time.</small>
      </footer>
    </>
  );
}
