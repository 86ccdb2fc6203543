import { StrictMode } from 'react';
import { createRoot } from 'react-dom/client';
import { HashRouter } from 'react-router';
import { QueryClient, QueryClientProvider } from '@tanstack/react-query';
import { checkReads } from './api/permissions';
import { startSession } from './api/session';
import { App } from './app';
import { ApiError } from './api/client';
import { keepLive, pollInterval } from './api/live';
import { startPreferences } from './lib/preferences';
import './styles/tokens.css';
import './styles/base.css';
import './styles/parts.css';
import './styles/pages.css';
import './styles/runs.css';

const client = new QueryClient({
  defaultOptions: {
    queries: {
      networkMode: 'always', // The browser's idea of "offline" says nothing about a server on this machine.
      staleTime: 1_000,
      refetchInterval: (query) =>
        query.state.error instanceof ApiError && query.state.error.status === 404 ? false : pollInterval(),
      retry: (count, error) => error instanceof ApiError && error.status >= 500 && count < 1,
    },
    mutations: { networkMode: 'always' },
  },
});

startPreferences();
keepLive(client);
checkReads();
startSession();
createRoot(document.getElementById('root')!).render(
  <StrictMode>
    <QueryClientProvider client={client}>
      <HashRouter>
        <App />
      </HashRouter>
    </QueryClientProvider>
  </StrictMode>,
);
