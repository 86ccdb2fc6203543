// The filter of the jobs list: parameters of GET /v1/jobs, kept in the address as the original does
// (`#/jobs?filter={"status":"failed"}`) and written by people as "backup owner:ops metadata.team=web".

export type Filter = Record<string, string>;

/** Jobs that missed a due time in the last day. */
export const MISSED: Filter = { missed_within: '24h' };

const WORDS: Record<string, string> = {
  owner: 'owner',
  executor: 'executor',
  parent: 'parent_job',
  pool: 'pool',
  status: 'status',
};

/** The part that is typed: everything but status and disabled, which have buttons. */
export function parseFilterText(text: string): Filter {
  const filter: Filter = {};
  const words: string[] = [];
  const joined = text.replace(
    /\b(owner|executor|parent|pool|status|tags?\.\S+|meta(?:data)?\.\S+)([:=])\s+(?=\S)/gi,
    '$1$2',
  );
  for (const [item] of joined.matchAll(/(?:"[^"]*"|[^\s"])+/g)) {
    const plain = item.replace(/"/g, '');
    const pair = /^(tags?|meta(?:data)?)\.([^=:]+)[=:](.*)$/.exec(plain);
    const word = /^(\w+)[:=](.*)$/.exec(plain.replace(/^\w+/, (name) => name.toLowerCase()));
    if (pair) filter[`${pair[1]!.startsWith('tag') ? 'tags' : 'metadata'}[${pair[2]}]`] = pair[3]!;
    else if (word && WORDS[word[1]!]) filter[WORDS[word[1]!]!] = word[2]!;
    else words.push(plain);
  }
  if (words.length > 0) filter.q = words.join(' ');
  return filter;
}

export function formatFilterText(filter: Filter): string {
  const quote = (value: string) => (/\s/.test(value) ? `"${value}"` : value);
  const parts: string[] = [];
  for (const [name, value] of Object.entries(filter)) {
    const pair = /^(tags|metadata)\[(.*)\]$/.exec(name);
    const word = Object.keys(WORDS).find((key) => WORDS[key] === name && name !== 'status');
    if (pair) parts.push(quote(`${pair[1]}.${pair[2]}=${value}`));
    else if (word) parts.push(`${word}:${quote(value)}`);
  }
  if (filter.q) parts.push(filter.q);
  return parts.join(' ');
}

export function readFilter(parameter: string | null): Filter {
  try {
    const value = JSON.parse(parameter ?? '{}');
    const entries = Object.entries(value ?? {}).filter(([, entry]) =>
      ['string', 'boolean', 'number'].includes(typeof entry),
    );
    return Object.fromEntries(entries.map(([name, entry]) => [name, String(entry)]));
  } catch {
    return {}; // A mistyped address shows everything.
  }
}

export function filterAddress(filter: Filter): string {
  return Object.keys(filter).length === 0
    ? '/jobs'
    : `/jobs?filter=${encodeURIComponent(JSON.stringify(filter))}`;
}

export function searchOf(filter: Filter, sort = 'name', order = 'ASC'): string {
  return new URLSearchParams({ ...filter, _sort: sort, _order: order }).toString();
}

/** Whether the server answers from its index; other fields make it read every job. */
export const isCheap = (filter: Filter) =>
  Object.keys(filter).every((name) =>
    ['q', 'status', 'disabled', 'attention', 'missed_within', 'id'].includes(name),
  );

export const isSameFilter = (a: Filter, b: Filter) =>
  JSON.stringify(Object.entries(a).sort()) === JSON.stringify(Object.entries(b).sort());
