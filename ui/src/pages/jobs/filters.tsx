// What narrows the jobs list down: states with their counts, words, and filters that were saved.
import { useEffect, useRef, useState } from 'react';
import { useJobCount } from '../../api/queries';
import { useView } from '../../api/view';
import { formatCount } from '../../lib/count';
import {
  type Filter,
  formatFilterText,
  isCheap,
  isSameFilter,
  MISSED,
  parseFilterText,
  searchOf,
} from '../../lib/filter';
import { setPreferences, usePreferences } from '../../lib/preferences';
import { STATE_NAMES, type State } from '../../lib/status';
import { ATTENTION } from '../../lib/troubles';
import { Icon, StateIcon } from '../../parts/icon';

const TYPING_MS = 150;
const FEW = 10_000; // So many jobs are read for each count without being felt.

const FACETS: { state: State | null; filter: Filter }[] = [
  { state: null, filter: {} },
  { state: null, filter: { attention: 'any' } },
  { state: 'failed', filter: { status: 'failed' } },
  { state: 'partial', filter: { status: 'partially_failed' } },
  { state: 'missed', filter: MISSED },
  { state: 'success', filter: { status: 'success' } },
  { state: 'new', filter: { status: 'untriggered' } },
  { state: 'disabled', filter: { disabled: 'true' } },
  ...ATTENTION.filter(([, state]) => state !== 'failed' && state !== 'missed').map(([attention, state]) => ({
    state,
    filter: { attention },
  })),
];

/** Gets the filter that holds at that moment: what is drawn may lag behind. */
export type Choose = (update: (filter: Filter) => Filter) => void;

const FACET_KEYS = ['status', 'disabled', 'missed_within', 'attention'];
const part = (filter: Filter, isFacet: boolean): Filter =>
  Object.fromEntries(Object.entries(filter).filter(([name]) => FACET_KEYS.includes(name) === isFacet));
const withoutFacet = (filter: Filter) => part(filter, false);

function Facet({
  state,
  own,
  filter,
  counts,
  choose,
}: {
  state: State | null;
  own: Filter;
  filter: Filter;
  counts: boolean;
  choose: Choose;
}) {
  const wanted = { ...useView(), ...withoutFacet(filter), ...own };
  const count = useJobCount(searchOf(wanted), counts);
  const { disabled, ...others } = part(filter, true);
  const { disabled: ownDisabled, ...ownOthers } = own;
  const isChosen =
    isSameFilter(others, ownOthers) &&
    (disabled === ownDisabled || (Object.keys(ownOthers).length > 0 && disabled === 'false'));
  if (own.attention && state && !isChosen && !count) return null;
  return (
    <button
      type="button"
      className="chip"
      aria-pressed={isChosen}
      onClick={() => choose((now) => ({ ...withoutFacet(now), ...own }))}
    >
      {state && <StateIcon state={state} label={false} />}
      {state ? STATE_NAMES[state] : own.attention ? 'Needs attention' : 'All'}
      <small>{counts && count !== undefined && formatCount(count)}</small>
    </button>
  );
}

export function SavedFilters({ filter, choose }: { filter: Filter; choose: Choose }) {
  const { filters } = usePreferences();
  const [name, setName] = useState<string | null>(null);
  const isPlain = Object.keys(filter).length === 0;
  const isSaved = filters.some((saved) => isSameFilter(saved.filter, filter));
  const save = () => {
    if (name)
      setPreferences({ filters: [...filters.filter((saved) => saved.name !== name), { name, filter }] });
    setName(null);
  };
  return (
    <>
      {filters.map((saved) => (
        <span key={saved.name} className="chip-pair">
          <button
            type="button"
            className="chip"
            aria-pressed={isSameFilter(saved.filter, filter)}
            onClick={() => choose(() => saved.filter)}
          >
            <Icon name="star" size={14} />
            {saved.name}
          </button>
          <button
            type="button"
            className="chip-close"
            aria-label={`Delete filter ${saved.name}`}
            onClick={() => setPreferences({ filters: filters.filter((other) => other !== saved) })}
          >
            <Icon name="close" size={12} />
          </button>
        </span>
      ))}
      {name !== null ? (
        <form
          className="save-filter"
          onSubmit={(event) => {
            event.preventDefault();
            save();
          }}
        >
          <input
            autoFocus
            aria-label="Filter name"
            placeholder="Filter name"
            value={name}
            onChange={(event) => setName(event.target.value)}
            onKeyDown={(event) => event.key === 'Escape' && setName(null)}
          />
          <button type="submit" className="small" disabled={!name}>
            Save
          </button>
        </form>
      ) : (
        !isPlain &&
        !isSaved && (
          <button type="button" className="quiet small" onClick={() => setName('')}>
            <Icon name="star" size={14} />
            Save this filter
          </button>
        )
      )}
    </>
  );
}

/** What is typed is applied when the typing pauses; the address keeps it. */
export function SearchField({ filter, choose }: { filter: Filter; choose: Choose }) {
  const applied = formatFilterText(withoutFacet(filter));
  const [text, setText] = useState(applied);
  const typed = useRef(applied);
  useEffect(() => {
    if (applied !== formatFilterText(parseFilterText(typed.current))) {
      typed.current = applied;
      setText(applied);
    }
  }, [applied]);
  const apply = useRef(choose);
  apply.current = choose;
  useEffect(() => {
    if (text === typed.current) return;
    const timer = setTimeout(() => {
      typed.current = text;
      apply.current((now) => ({ ...part(now, true), ...parseFilterText(text) }));
    }, TYPING_MS);
    return () => clearTimeout(timer);
  }, [text]);
  return (
    <div className="search">
      <Icon name="search" size={16} />
      <input
        type="search"
        aria-label="Filter jobs"
        aria-describedby="search-hint"
        placeholder="Name, or owner:ops executor:http metadata.team=web"
        value={text}
        spellCheck={false}
        autoComplete="off"
        onChange={(event) => setText(event.target.value)}
      />
      <span id="search-hint" className="hidden">
        Enter part of a name, or filter with owner:, executor:, parent:, pool:, metadata.name=value and
        tags.name=value
      </span>
    </div>
  );
}

export function FilterChips({ filter, choose }: { filter: Filter; choose: Choose }) {
  const all = useJobCount(searchOf({}));
  const counts = isCheap({ ...useView(), ...filter }) || (all !== undefined && all <= FEW);
  // The overview's links for Failed and Missed select slightly different jobs than these chips.
  const linked = ATTENTION.find(([kind]) => kind === filter.attention)?.[1];
  return (
    <div className="chips" role="group" aria-label="Filters">
      {FACETS.map((facet) => (
        <Facet
          key={searchOf(facet.filter)}
          state={facet.state}
          own={facet.state === linked ? { attention: filter.attention! } : facet.filter}
          filter={filter}
          counts={counts}
          choose={choose}
        />
      ))}
      <SavedFilters filter={filter} choose={choose} />
    </div>
  );
}
