// Icons as strokes on a field of 24 by 24. Decoration only: words stand beside them.
import { type State, STATE_NAMES } from '../lib/status';

const PATHS = {
  overview: 'M3 12h4l3-8 4 16 3-8h4',
  jobs: 'M8 6h13M8 12h13M8 18h13M3.5 6h.01M3.5 12h.01M3.5 18h.01',
  runs: 'M3 6h9M9 12h12M5 18h9',
  pipeline: 'M3 9h6v6H3ZM15 3h6v6h-6ZM15 15h6v6h-6ZM9 12h3M15 6h-3v12h3',
  busy: 'M12 3a9 9 0 1 0 9 9M12 7v5l3 2',
  cluster:
    'M12 8a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5ZM5 21a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5ZM19 21a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5ZM12 8v4M6.5 16.5 12 12l5.5 4.5',
  calendar: 'M4 6h16v14H4ZM4 11h16M8 3v5M16 3v5',
  settings:
    'M4 7h9M17 7h3M4 17h3M11 17h9M15 9.5a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5ZM9 19.5a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5Z',
  search: 'M11 18a7 7 0 1 0 0-14 7 7 0 0 0 0 14ZM20 20l-4-4',
  play: 'M7 4.5v15l12-7.5Z',
  again: 'M5 12a7 7 0 1 0 2.2-5.1L5 9M5 4v5h5',
  stop: 'M6 6h12v12H6Z',
  edit: 'M4 20l1-4L16 5l3 3L8 19ZM14 7l3 3',
  copy: 'M9 9h11v11H9ZM5 15H4V4h11v1',
  trash: 'M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13',
  power: 'M12 3v8M7 6a8 8 0 1 0 10 0',
  plus: 'M12 5v14M5 12h14',
  close: 'M6 6l12 12M18 6 6 18',
  check: 'M5 12.5l4.5 4.5L19 7.5',
  alert: 'M12 4 2.5 20h19ZM12 10v4M12 17h.01',
  bell: 'M4 17h16l-2-3v-4a6 6 0 0 0-12 0v4ZM10 21h4',
  down: 'M6 9l6 6 6-6',
  up: 'M6 15l6-6 6 6',
  right: 'M9 6l6 6-6 6',
  left: 'M15 6l-6 6 6 6',
  download: 'M12 4v11M7 11l5 5 5-5M5 20h14',
  lock: 'M5 11h14v9H5ZM8 11V8a4 4 0 0 1 8 0v3',
  user: 'M12 12a4 4 0 1 0 0-8 4 4 0 0 0 0 8ZM4 21a8 6 0 0 1 16 0',
  more: 'M5.5 12h.01M12 12h.01M18.5 12h.01',
  star: 'M12 4l2.5 5.2 5.7.800-4.1 4 1 5.7L12 17l-5.1 2.7 1-5.7-4.1-4 5.7-.8Z',
} as const;
export type IconName = keyof typeof PATHS;

export function Icon({ name, size = 18 }: { name: IconName; size?: number }) {
  return (
    <svg className="icon" width={size} height={size} viewBox="0 0 24 24" aria-hidden="true" focusable="false">
      <path d={PATHS[name]} strokeWidth={name === 'more' ? 2.8 : undefined} />
    </svg>
  );
}

const QUESTION_MARK = 'M6.2 6.3a1.9 1.9 0 1 1 2.6 1.8c-.6.3-.8.6-.8 1.2M8 11.7h.01';

// Each state has a shape of its own, for those who do not tell the colours apart.
const SHAPES: Record<State, string> = {
  success: 'M4.8 8.3l2.2 2.2 4.2-4.7',
  failed: 'M5.4 5.4l5.2 5.2M10.6 5.4l-5.2 5.2',
  partial: 'M8 4.2v4.6M8 11.5h.01',
  incomplete: 'M4.5 8h4M11 5v6',
  doubtful: 'M8 4.6v4.2M8 11.2v.2',
  lost: QUESTION_MARK,
  uncertain: QUESTION_MARK,
  missed: 'M5 5l3 3-3 3M8.3 5l3 3-3 3',
  owed: 'M5 6.3h6M5 9.7h3.5',
  late: 'M8 4.5V8l2.3 1.5',
  running: '',
  retrying: 'M8 4.5V8l2.3 1.5',
  cancelled: 'M5.8 5.8h4.4v4.4H5.8Z',
  skipped: 'M5 5l3 3-3 3M11 5v6',
  waiting: 'M8 4.5V8l2.3 1.5',
  unknown: 'M5.3 8h5.4',
  blocked: 'M5.2 10.8l5.6-5.6',
  unneeded: 'M5.3 8h5.4',
  overdue: 'M8 4.5V8l2.3 1.5',
  nodeless: 'M8 4.5V8l2.3 1.5',
  hung: 'M8 4.5V8l2.3 1.5',
  lossy: 'M8 4.5v4M8 11v.5',
  endangered: 'M8 4.5V8l2.3 1.5',
  breached: 'M8 4.5V8l2.3 1.5',
  held: 'M6.3 5.5v5M9.7 5.5v5',
  stopped: 'M5.8 5.8h4.4v4.4H5.8Z',
  new: '',
  disabled: 'M6.3 5.5v5M9.7 5.5v5',
};

export function StateIcon({ state, label = true }: { state: State; label?: boolean }) {
  const a11y = label ? { role: 'img', 'aria-label': STATE_NAMES[state] } : { 'aria-hidden': true };
  return (
    <svg className={`state-icon state-${state}`} width="16" height="16" viewBox="0 0 16 16" {...a11y}>
      <circle cx="8" cy="8" r="7" />
      {SHAPES[state] && <path d={SHAPES[state]} />}
    </svg>
  );
}

export function StateBadge({ state }: { state: State }) {
  return (
    <span className={`badge state-${state}`}>
      <StateIcon state={state} label={false} />
      {STATE_NAMES[state]}
    </span>
  );
}

export function Logo() {
  return (
    <svg width="26" height="26" viewBox="0 0 32 32" aria-hidden="true" className="logo">
      <rect width="32" height="32" rx="9" />
      <path d="M16 7.5a8.5 8.5 0 1 0 8.5 8.5M16 11.5V16l3 2" />
      <circle cx="22.4" cy="9.6" r="2.3" />
    </svg>
  );
}
