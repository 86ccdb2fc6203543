// Pages whose script is loaded when they are first shown.
import { type ComponentType, lazy, Suspense, useEffect } from 'react';

/** After an upgrade, the server no longer has the scripts that an open page knows. */
const Outdated = () => (
  <div className="page">
    <div className="notice warning" role="alert">
      This page could not be loaded. The server may have been upgraded.
      <button type="button" onClick={() => window.location.reload()}>
        Reload
      </button>
    </div>
  </div>
);

export function updateTitle() {
  const title = document.querySelector('main h1')?.textContent;
  document.title = title ? `${title} · Dkron` : 'Dkron';
}

/** Mounts together with the page, whose heading did not exist when the address changed. */
function Title() {
  useEffect(updateTitle, []);
  return null;
}

export function later<Props extends object>(load: () => Promise<{ default: ComponentType<Props> }>) {
  const Page = lazy<ComponentType<Props>>(() => load().catch(() => ({ default: Outdated })));
  return (props: Props) => (
    <Suspense>
      <Page {...props} />
      <Title />
    </Suspense>
  );
}
