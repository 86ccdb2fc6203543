// The nodes and tags that a job can use, given its executor and the user's policies.
import type { Member, StringMap } from '../api/types';

/** A rule that lets the user write the matching jobs, if each of these tags matches one of its patterns. */
export interface WriteRule {
  jobs: string;
  tags: Record<string, string[]>;
}

const WILDCARDS: StringMap = { '**': '.*', '*': '[^/]*', '?': '[^/]' };
const INTERNAL_TAGS = ['port', 'rpc_addr', 'expect', 'bootstrap', 'dkron_cv'];

const sourceOf = (pattern: string): string =>
  pattern.replace(/\{([^{}]*)\}|\*\*|\W/g, (sign, choices?: string) =>
    choices === undefined
      ? (WILDCARDS[sign] ?? `\\${sign}`)
      : `(${choices.split(',').map(sourceOf).join('|')})`,
  );

const matches = (pattern: string, text: string) => new RegExp(`^${sourceOf(pattern)}$`).test(text);

/** All rules count while the name matches none, as when it has not been typed yet. */
export function rulesFor(name: string, rules: WriteRule[] = []): WriteRule[] {
  const matching = rules.filter((rule) => matches(rule.jobs, name));
  return matching.length > 0 ? matching : rules;
}

export const allowsTags = (rules: WriteRule[], tags: StringMap) =>
  rules.length === 0 ||
  rules.some((rule) =>
    Object.entries(rule.tags).every(
      ([name, patterns]) =>
        name in tags && patterns.some((pattern) => matches(pattern, String(tags[name]).replace(/:\d+$/, ''))),
    ),
  );

/** The tags that a new job starts with: those for which the first rule names a value. */
export const requiredTags = (rules: WriteRule[] = []): StringMap =>
  Object.fromEntries(
    Object.entries(allowsTags(rules, {}) ? {} : rules[0]!.tags).flatMap(([name, patterns]) =>
      patterns
        .filter((pattern) => !/[*?{]/.test(pattern))
        .slice(0, 1)
        .map((value) => [name, value]),
    ),
  );

/** A Dkron 4 agent has no run journal, and does not list its plugins. */
export function canRun({ Tags: tags, drained }: Member, executor: string, isPlugin: boolean): boolean {
  const lists = (list: string) => list === '*' || list.split(',').includes(executor);
  const hasExecutor = !isPlugin || !tags['dkron:run_journal'] || lists(tags['dkron:plugins'] ?? '');
  return !drained && !('dkron:draining' in tags) && hasExecutor && lists(tags['dkron:executors'] ?? '*');
}

/** Each of dkron's own tags is listed with the prefix, and without it unless the user has that tag. */
export const selectableTags = ({ Tags: tags }: Member) =>
  Object.keys(tags).filter(
    (name) =>
      !INTERNAL_TAGS.includes(name) && !name.startsWith('dkron:') && tags[`dkron:${name}`] !== tags[name],
  );
