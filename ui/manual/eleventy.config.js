// Builds the manual's site from docs/ and the changelog. Run it from ui/, with `npm run manual`.
// All addresses are relative and all scripts are classic, so the files work below any path and from a disk.
import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { markdown, navigationOf, sectionsOf } from './markdown.js';

const read = (path) => readFileSync(path, 'utf8');

/** One record for each section: its address, the page's title, its heading and its text. */
function searchIndex(pages) {
  const records = pages.flatMap(({ page }) => {
    const sections = sectionsOf(page.rawInput);
    const file = `${page.filePathStem.slice(1)}.html`;
    return sections.map(({ level, id, heading, text }) => ({
      id: level === 1 ? file : `${file}#${id}`,
      page: sections[0].heading,
      heading,
      text,
    }));
  });
  records.sort((a, b) => (a.id < b.id ? -1 : 1)); // Eleventy's order depends on the files' dates.
  const library = read('node_modules/minisearch/dist/umd/index.js').replace(/^\/\/# sourceMapping.*/m, '');
  const license = read('node_modules/minisearch/LICENSE.txt');
  const sections = `window.manualSections = ${JSON.stringify(records)};`;
  // The function keeps the names of search.js apart from those of manual.js.
  return `/* MiniSearch\n${license}*/\n${library}\n${sections}\n(() => {\n${read('manual/search.js')}})();\n`;
}

function addFile(config, name, render) {
  const data = { layout: false, permalink: name, eleventyExcludeFromCollections: true };
  config.addTemplate(`${name}.11ty.js`, { data, render });
}

export default function (config) {
  config.setLibrary('md', markdown);
  config.setUseGitIgnore(false);
  config.addGlobalData('layout', 'page.njk');
  config.addGlobalData('permalink', () => (data) => `${data.page.filePathStem}.html`);
  config.addGlobalData('navigation', navigationOf(read('../docs/index.md')));
  config.addGlobalData('version', /project\(dkron VERSION (\S+)/.exec(read('../CMakeLists.txt'))[1]);
  config.addFilter('sections', sectionsOf);
  config.addFilter('root', (stem) => posix.relative(posix.dirname(stem), '/') || '.');

  config.addTemplate('changelog.md', read('../CHANGELOG.md').replaceAll('](docs/', ']('));
  addFile(config, 'search-index.js', (data) => searchIndex(data.collections.all));
  // The colors are the web UI's. The font is the system's, so that text never waits for a download.
  const tokens = read('src/styles/tokens.css').replace(/@font-face \{.*?\}/s, '');
  addFile(config, 'manual.css', () => tokens + read('manual/manual.css'));
  config.addPassthroughCopy({
    '../deploy/monitoring/{alerts.yml,dashboard.json}': 'deploy/monitoring',
    '../docs/images': 'images',
    '../docs/reference/*.json': 'reference',
    'manual/manual.js': 'manual.js',
    'public/favicon.svg': 'favicon.svg',
  });

  // Pages show Go templates, which must not be expanded.
  return { dir: { input: '../docs', includes: '../ui/manual' }, markdownTemplateEngine: false };
}
