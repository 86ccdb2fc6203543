import { defineConfig } from 'vitest/config';

// Relative addresses everywhere: the page works below any path that a proxy adds. One script and one
// style sheet, except for the pages of parts/later.tsx, which a first visit does not load.
export default defineConfig({
  base: './',
  build: {
    target: 'es2022',
    // The first browsers that know light-dark(). For older ones, the build would imitate it with variables.
    cssTarget: ['chrome123', 'firefox120', 'safari17.5'],
    modulePreload: false,
    assetsInlineLimit: 0,
    reportCompressedSize: false,
    rolldownOptions: {
      output: { chunkFileNames: 'assets/later-[name]-[hash].js', comments: { legal: false } },
      checks: { moduleLevelDirective: false }, // "use client" of libraries means nothing here.
    },
  },
  // `npm run dev` shows the page as it is being written, with the data of a server that runs.
  server: {
    proxy: Object.fromEntries(
      ['/v1', '/health', '/metrics'].map((path) => [path, process.env.DKRON_URL ?? 'http://127.0.0.1:8080']),
    ),
  },
  test: { include: ['src/**/*.test.ts'] },
});
