// Controls that change the cluster. They are disabled, with the reason, while the server rejects writes.
import type { ComponentProps } from 'react';
import type { Need } from '../api/permissions';
import { makeStore } from '../lib/store';
import { Allowed } from './allowed';

/** Why writes fail, or ''. The banners set it, so that the rows of a long list need no query each. */
export const writeBlock = makeStore('');

/** Hidden from a user who lacks what it `needs`. */
export function WriteButton({
  disabled,
  title,
  needs,
  ...rest
}: ComponentProps<'button'> & { needs?: Need }) {
  const reason = writeBlock.use();
  const button = <button type="button" {...rest} disabled={disabled || !!reason} title={reason || title} />;
  return needs ? <Allowed to={needs}>{button}</Allowed> : button;
}
