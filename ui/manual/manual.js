// The manual's script in the browser: the theme, the search and the copy buttons.
// Pages are readable without it.
/* global document, window, localStorage, navigator, setTimeout, URL */
'use strict';

const ROOT = new URL('.', document.currentScript.src);
const MAX_RESULTS = 20;
const EXCERPT_LENGTH = 170;
const COPY_FEEDBACK_MS = 2000;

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

// The index is a script, because a page that was opened from a disk cannot fetch files.
async function loadSearch() {
  await new Promise((onload, onerror) =>
    document.head.append(element('script', { src: new URL('search-index.js', ROOT), onload, onerror })),
  );
  return window.loadManualSearch();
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
      const search = await (loading ??= loadSearch());
      const results = search(input.value);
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

/** Of a terminal session, only the commands are copied: no prompts and no output. */
function textToCopy(block) {
  const commands = [...block.querySelectorAll('b')].map((command) => command.textContent);
  return commands.length > 0 ? commands.join('\n') : block.textContent.trimEnd();
}

/** Resolves to whether it worked. Browsers offer the clipboard API only over HTTPS and on this machine. */
async function copy(text, button) {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    const field = element('textarea', { value: text, readOnly: true });
    button.after(field);
    field.select();
    const isCopied = document.execCommand('copy');
    field.remove();
    button.focus();
    return isCopied;
  }
}

function addCopyButton(block) {
  const button = element('button', { type: 'button', className: 'copy' }, 'Copy');
  button.setAttribute('aria-live', 'polite');
  button.addEventListener('click', async () => {
    button.textContent = (await copy(textToCopy(block), button)) ? 'Copied' : 'Failed';
    setTimeout(() => (button.textContent = 'Copy'), COPY_FEEDBACK_MS);
  });
  block.after(button);
}

document.addEventListener('DOMContentLoaded', () => {
  document.querySelectorAll('figure pre').forEach(addCopyButton);
  startSearch(document.querySelector('dialog'), document.querySelector('.find'));
  const outline = document.querySelector('.outline details');
  const wide = window.matchMedia('(min-width: 1200px)');
  wide.onchange = () => outline?.toggleAttribute('open', wide.matches);
  wide.onchange();
  const pages = document.getElementById('_pages');
  pages.scrollTop = (pages.querySelector('[aria-current]')?.offsetTop ?? 0) - pages.clientHeight * 0.7;
});
