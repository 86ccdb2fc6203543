// Controls that change the cluster. They are disabled, with the reason, while the server rejects writes.
import type { ComponentProps } from 'react';
import { makeStore } from '../lib/store';

/** Why writes fail, or ''. The banners set it, so that the rows of a long list need no query each. */
export const writeBlock = makeStore('');

export function WriteButton({ disabled, title, ...rest }: ComponentProps<'button'>) {
  const reason = writeBlock.use();
  return <button type="button" {...rest} disabled={disabled || !!reason} title={reason || title} />;
}
