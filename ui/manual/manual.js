// The manual's script in the browser: the theme and the search. Pages are readable without it.
/* global document, window, localStorage, URL */
'use strict';

const ROOT = new URL('.', document.currentScript.src);
const MAX_RESULTS = 20;
const EXCERPT_LENGTH = 170;
const COMMON_WORDS = new Set('a an and are can did do does how i in is my of the to what why'.split(' '));

try {
  document.documentElement.dataset.theme = JSON.parse(localStorage.getItem('dkron.preferences')).theme;
} catch {
  // The web UI has stored no choice, so the system's theme applies.
}

function element(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

/** Drops an English ending, so that "retry" finds "Retries". */
const stem = (word) => word.toLowerCase().replace(/(?<=^[a-z]{3,})(ies|ing|ed|es|(?<!s)s|y|e)$/, '');

/** A name such as `max_wait` is indexed whole and by its parts. */
const termsOf = (word) => [...new Set([word, ...word.split(/[_-]/)])].map(stem);

/** A heading's neighboring words also count as one, so that "timezone" finds "Time zones". */
function wordsOf(text, field) {
  const words = text.match(/[\p{L}\p{N}]+(?:[_-][\p{L}\p{N}]+)*/gu) ?? [];
  return field === 'heading' ? [...words, ...words.slice(1).map((word, at) => words[at] + word)] : words;
}

/** The reference, and pages for developers, rank below the pages that say how to do something. */
function weightOf(address) {
  if (/^(internals|changelog|contributing|index|benchmarks)/.test(address)) return 0.3;
  return /^reference|troubleshooting/.test(address) ? 0.6 : 1;
}

// The index is a script, because a page that was opened from a disk cannot fetch files.
async function loadIndex() {
  await new Promise((onload, onerror) =>
    document.head.append(element('script', { src: new URL('search-index.js', ROOT), onload, onerror })),
  );
  const fields = ['page', 'heading', 'text'];
  const index = new window.MiniSearch({
    fields,
    storeFields: fields,
    tokenize: wordsOf,
    processTerm: termsOf,
    searchOptions: {
      processTerm: (word) => !COMMON_WORDS.has(word.toLowerCase()) && stem(word),
      boost: { heading: 4, page: 1.5 },
      boostDocument: weightOf,
      combineWith: 'AND',
      prefix: (_, at, terms) => at === terms.length - 1,
      weights: { prefix: 0.05, fuzzy: 0.5 },
    },
  });
  await index.addAllAsync(window.manualSections, { chunkSize: 100 });
  return index;
}

/** Allows for misspellings only if nothing matches exactly. */
function search(index, query) {
  const exact = index.search(query);
  return exact.length > 0 ? exact : index.search(query, { fuzzy: 0.25 });
}

function excerptOf({ text, terms }) {
  const pattern = new RegExp(`\\b((?:${terms.sort((a, b) => b.length - a.length).join('|')})\\w*)`, 'i');
  const start = text.lastIndexOf(' ', text.search(pattern) - 50) + 1;
  const end = start + EXCERPT_LENGTH;
  return `${start > 0 ? '… ' : ''}${text.slice(start, end)}${end < text.length ? '…' : ''}`
    .split(pattern)
    .map((part, at) => (at % 2 ? element('mark', {}, part) : part));
}

function resultLink(result) {
  const title = result.id.includes('#') ? `${result.page} › ${result.heading}` : result.page;
  return element('a', { href: new URL(result.id, ROOT) }, element('strong', {}, title), ...excerptOf(result));
}

function countText(count) {
  if (count > MAX_RESULTS) return `The best ${MAX_RESULTS} of ${count} sections`;
  return ['Nothing found. Try fewer words.', '1 section'][count] ?? `${count} sections`;
}

function startSearch(dialog, opener) {
  const [input, closer, status, list] = dialog.querySelectorAll('input, button, [role=status], .results');
  let loading;

  async function update() {
    if (!loading) status.textContent = 'Loading…';
    try {
      const results = search(await (loading ??= loadIndex()), input.value);
      list.replaceChildren(...results.slice(0, MAX_RESULTS).map(resultLink));
      status.textContent = input.value.trim() ? countText(results.length) : '';
    } catch {
      loading = undefined;
      status.textContent = 'The search index could not be loaded. Check your connection and type again.';
    }
  }

  opener.hidden = false;
  opener.addEventListener('click', () => {
    dialog.showModal();
    input.select();
    update();
  });
  input.addEventListener('input', update);
  dialog.addEventListener('click', ({ target }) => {
    if (target === dialog || target === closer || target.closest('a')) dialog.close();
  });
  dialog.addEventListener('keydown', (event) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    const stops = [input, ...list.children];
    if (step) stops[stops.indexOf(event.target) + step]?.focus();
    else if (event.key === 'Enter' && event.target === input) update().then(() => list.firstChild?.click());
    else return;
    event.preventDefault();
  });
  document.addEventListener('keydown', (event) => {
    if (dialog.open || event.key !== (event.ctrlKey || event.metaKey ? 'k' : '/')) return;
    event.preventDefault();
    opener.click();
  });
}

document.addEventListener('DOMContentLoaded', () => {
  startSearch(document.querySelector('dialog'), document.querySelector('.find'));
  const outline = document.querySelector('.outline details');
  const wide = window.matchMedia('(min-width: 1200px)');
  wide.onchange = () => outline?.toggleAttribute('open', wide.matches);
  wide.onchange();
  const pages = document.getElementById('_pages');
  pages.scrollTop = (pages.querySelector('[aria-current]')?.offsetTop ?? 0) - pages.clientHeight * 0.7;
});
