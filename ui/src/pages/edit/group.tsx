// A group of the job form that opens on demand. It also opens when it gets a value or an error.
import { createContext, type ReactNode, useContext, useEffect, useState } from 'react';
import { Icon } from '../../parts/icon';

/** True while the form shows why it was not saved. Any group with a value may be the cause. */
export const WasRefused = createContext(false);

interface Props {
  title: string;
  note: string; // What the group contains.
  isSet: boolean;
  hasError?: boolean;
  children: ReactNode;
}

export function Group({ title, note, isSet, hasError = false, children }: Props) {
  const mayBeRefused = useContext(WasRefused) && isSet;
  const [isOpen, setOpen] = useState(isSet || hasError);
  const [wasOpened, setWasOpened] = useState(false); // Closing keeps the rows that are half filled in.
  if (isOpen && !wasOpened) setWasOpened(true);
  useEffect(() => void (isSet && setOpen(true)), [isSet]);
  useEffect(() => void (hasError && setOpen(true)), [hasError]);
  useEffect(() => void (mayBeRefused && setOpen(true)), [mayBeRefused]);
  return (
    <details className="more group" open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        <Icon name="right" size={14} />
        <span>{title}</span>
        <small>{note}</small>
        {!isOpen && hasError && <small className="error-text">Has an error</small>}
        {!isOpen && !hasError && isSet && <small className="count">Has values</small>}
      </summary>
      {wasOpened && <div className="form">{children}</div>}
    </details>
  );
}
