// The manual's search. The build appends it to search-index.js, after MiniSearch and the sections.
// It uses nothing of a page, so that search.test.js can run that file too.
/* global window */

const COMMON_WORDS = new Set('a an and are can did do does how i in is my of the to what why'.split(' '));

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

/** Allows for misspellings only if nothing matches exactly. */
function search(index, query) {
  const exact = index.search(query);
  return exact.length > 0 ? exact : index.search(query, { fuzzy: 0.25 });
}

/** Builds the index, and resolves to a function that returns the results of a query, best first. */
window.loadManualSearch = async () => {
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
  return (query) => search(index, query);
};
