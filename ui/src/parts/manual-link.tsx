import type { ReactNode } from 'react';
import { manualHref } from '../lib/manual';

/** Opens a section of the manual in another tab, so that forms and dialogs keep their state. */
export function ManualLink({ section, children = 'Manual' }: { section: string; children?: ReactNode }) {
  return (
    <a href={manualHref(section)} target="_blank" rel="help">
      {children}
    </a>
  );
}
