import { defineConfig } from 'vitest/config';

// Relative addresses everywhere: the page works below any path that a proxy adds. One script and one
// style sheet, except for the pages of parts/later.tsx, which a first visit does not load.
export default defineConfig({
  base: './',
  esbuild: { jsx: 'automatic', legalComments: 'none' },
  build: {
    target: 'es2022',
    minify: 'terser', // 3 KiB smaller than esbuild, which the limit in pack.mjs needs.
    modulePreload: false,
    assetsInlineLimit: 0,
    reportCompressedSize: false,
    rollupOptions: {
      output: { chunkFileNames: 'assets/later-[name]-[hash].js' },
      // "use client" of libraries means nothing here.
      onwarn: (warning, warn) => warning.code !== 'MODULE_LEVEL_DIRECTIVE' && warn(warning),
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
