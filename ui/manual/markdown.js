// Renders the manual's Markdown with GitHub's heading anchors, so that links work in both places.
import MarkdownIt from 'markdown-it';

export const markdown = new MarkdownIt({ html: true });
const { escapeHtml } = markdown.utils;

const textOf = (inline) =>
  inline.children
    .filter(({ type }) => type !== 'html_inline')
    .map(({ type, content }) => (type === 'softbreak' ? ' ' : content))
    .join('');

function siteAddress(href) {
  if (/^\w+:/.test(href)) return href;
  return href
    .replace('../CHANGELOG.md', 'changelog.md')
    .replace('../deploy/', 'deploy/')
    .replace(/\.md(?=#|$)/, '.html');
}

markdown.core.ruler.push('anchors', ({ tokens }) => {
  const uses = new Map();
  tokens.forEach((token, at) => {
    if (token.type !== 'heading_open') return;
    const name = textOf(tokens[at + 1])
      .toLowerCase()
      .replace(/[^\p{L}\p{N}_ -]/gu, '')
      .replaceAll(' ', '-');
    const count = uses.get(name) ?? 0;
    uses.set(name, count + 1);
    token.attrSet('id', count > 0 ? `${name}-${count}` : name);
  });
});

markdown.core.ruler.push('links', ({ tokens }) => {
  for (const token of tokens.flatMap(({ children }) => children ?? [])) {
    if (token.type === 'link_open') token.attrSet('href', siteAddress(token.attrGet('href')));
  }
});

// A phone shows the cells of a row below each other, each with the label of its column.
markdown.core.ruler.push('cells', ({ tokens }) => {
  const labels = [];
  let column = 0;
  tokens.forEach((token, at) => {
    if (token.type === 'tr_open') column = 0;
    if (token.type !== 'th_open' && token.type !== 'td_open') return;
    const text = textOf(tokens[at + 1]);
    // The content security policy forbids the style attribute.
    const alignment = token.attrGet('style')?.replace('text-align:', '');
    token.attrs = alignment ? [['class', alignment]] : null;
    if (text.length > 60) token.attrJoin('class', 'prose');
    if (text === '') token.tag = tokens[at + 2].tag = 'td';
    if (token.type === 'th_open') labels[column] = text;
    else if (labels[column]) token.attrSet('data-label', labels[column]);
    column++;
  });
});

/** Marks the commands of a terminal session. A selection leaves out their prompts, and flags never wrap. */
const markCommands = (html) =>
  html.replace(/^(\$|demo&gt;) ((?:.*\\\n)*.*)/gm, (_, prompt, command) => {
    const unbroken = command.replace(/(?<= )-[\w-]+/g, '<span class="flag">$&</span>');
    return `<span class="prompt">${prompt} </span><b>${unbroken}</b>`;
  });

// Tables and code can scroll sideways, so the keyboard must be able to reach them.
Object.assign(markdown.renderer.rules, {
  table_open: () => '<div class="table" tabindex="0"><table>\n',
  table_close: () => '</table></div>\n',
  heading_close(tokens, at) {
    const id = tokens[at - 2].attrGet('id');
    return `<a class="anchor" href="#${id}" aria-hidden="true" tabindex="-1"></a></${tokens[at].tag}>\n`;
  },
  // The words after the language name a file, or the nodes that run the commands.
  fence(tokens, at) {
    const [language, ...names] = tokens[at].info.trim().split(' ');
    const label = (language === 'console' ? 'On ' : '') + escapeHtml(names.join(', '));
    const caption = names.length > 0 ? `<figcaption>${label}</figcaption>` : '';
    const code = markCommands(escapeHtml(tokens[at].content));
    return `<figure>${caption}<pre tabindex="0"><code>${code}</code></pre></figure>\n`;
  },
});

/** The headings of a page, each with the plain text and the links below it. The first is the title. */
export function sectionsOf(source) {
  const sections = [];
  markdown.parse(source, {}).forEach((token, at, tokens) => {
    const previous = tokens[at - 1];
    if (previous?.type === 'heading_open') {
      const level = Number(previous.tag[1]);
      sections.push({ level, id: previous.attrGet('id'), heading: textOf(token), text: '', links: [] });
    } else if (token.type === 'fence') {
      sections.at(-1).text += token.content.replace(/\s+/g, ' ');
    } else if (token.type === 'inline') {
      sections.at(-1).text += `${textOf(token)} `;
      const [first, label] = token.children;
      if (first?.type === 'link_open')
        sections.at(-1).links.push({ href: first.attrGet('href'), text: label.content });
    }
  });
  return sections;
}

/** The navigation is the start page's headings, and the links that begin its list items. */
export const navigationOf = (index) => sectionsOf(index).slice(1);
