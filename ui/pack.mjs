// Packs the files of a folder into one, which the program embeds (src/roles/api/pages reads it):
// a line "name <tab> content type <tab> encoding <tab> size" for each file, an empty line, then the
// contents in this order. The encoding is "gzip", or "identity" for images.
// With --manual, the web UI's licences and size limit do not apply.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import process from 'node:process';
import { gzipSync } from 'node:zlib';
import { gzipAsync as zopfli } from '@gfx/zopfli';

const TYPES = {
  css: 'text/css; charset=utf-8',
  html: 'text/html; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  json: 'application/json',
  png: 'image/png',
  svg: 'image/svg+xml',
  txt: 'text/plain; charset=utf-8',
  woff2: 'font/woff2',
  yml: 'text/plain; charset=utf-8',
};
const LIMIT_BYTES = 200 * 1024; // What a first visit may load.

const [folder, target, flag] = process.argv.slice(2);
const isUi = flag !== '--manual';

// Zopfli writes gzip that is 5 KiB smaller than zlib's, which the limit needs. It is too slow for the manual.
const compress = (plain) => (isUi ? zopfli(plain, { numiterations: 5 }) : gzipSync(plain, { level: 9 }));
process.removeAllListeners('uncaughtException'); // Zopfli's handler would bury our errors in its source code.

// The licences of what the page is made of ask to go with it.
const { packages } = JSON.parse(readFileSync('package-lock.json', 'utf8'));
const licences = Object.entries(packages)
  .filter(([path, { dev, optional }]) => path && !dev && !optional)
  .map(([path, { version }]) => {
    const file = readdirSync(path).find((name) => /^licen[cs]e/i.test(name));
    if (!file) throw new Error(`pack: ${path} has no licence`);
    return `${path.replace('node_modules/', '')} ${version}\n\n${readFileSync(join(path, file), 'utf8').trim()}\n`;
  });
if (isUi) writeFileSync(join(folder, 'licences.txt'), licences.join(`\n${'-'.repeat(80)}\n\n`));

const files = readdirSync(folder, { recursive: true, withFileTypes: true })
  .filter((entry) => entry.isFile())
  .map((entry) => relative(folder, join(entry.parentPath, entry.name)))
  .sort();

let head = '';
let loaded = 0;
const contents = [];
for (const file of files) {
  const type = TYPES[file.split('.').pop()];
  if (!type) throw new Error(`pack: no content type is known for ${file}`);
  const plain = readFileSync(join(folder, file));
  const isImage = file.endsWith('.png');
  const packed = isImage ? plain : await compress(plain);
  if (!isImage && !file.endsWith('.txt') && !file.includes('later-')) loaded += packed.length;
  head += `${file.split(sep).join('/')}\t${type}\t${isImage ? 'identity' : 'gzip'}\t${packed.length}\n`;
  contents.push(packed);
}
if (isUi && loaded > LIMIT_BYTES) throw new Error(`pack: ${loaded} bytes, at most ${LIMIT_BYTES}`);
writeFileSync(target, Buffer.concat([Buffer.from(`${head}\n`), ...contents]));
console.log(`${target}: ${files.length} files, ${Math.round(loaded / 1024)} KiB compressed`);
