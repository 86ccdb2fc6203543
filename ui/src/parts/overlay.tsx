// What lies above the page: dialogs, questions, menus, messages.
import { type ReactNode, useEffect, useId, useRef, useState } from 'react';
import { makeStore } from '../lib/store';
import { Icon, type IconName } from './icon';
import { writeBlock } from './write-button';

/** The browser's own dialog: it keeps the focus inside and closes by Escape. The focus begins at the element
    with `data-focus`, and goes back to where it was. */
export function Dialog(props: {
  title: string;
  onClose: () => void;
  children: ReactNode;
  wide?: boolean;
  bare?: boolean;
}) {
  const element = useRef<HTMLDialogElement>(null);
  const title = useId();
  useEffect(() => {
    const dialog = element.current;
    const before = document.activeElement;
    if (dialog && !dialog.open) dialog.showModal();
    dialog?.querySelector<HTMLElement>('[data-focus]')?.focus();
    return () => {
      dialog?.close();
      // The browser gives the focus back only while the dialog is part of the page.
      if (before instanceof HTMLElement) before.focus();
    };
  }, []);
  return (
    <dialog
      ref={element}
      className={`dialog${props.wide ? ' wide' : ''}${props.bare ? ' bare' : ''}`}
      aria-labelledby={title}
      onCancel={(event) => {
        event.preventDefault();
        props.onClose();
      }}
      onMouseDown={(event) => event.target === element.current && props.bare && props.onClose()}
    >
      <div className="dialog-inner">
        <header className={props.bare ? 'hidden' : ''}>
          <h2 id={title}>{props.title}</h2>
          {!props.bare && (
            <button type="button" className="quiet square" aria-label="Close" onClick={props.onClose}>
              <Icon name="close" />
            </button>
          )}
        </header>
        {props.children}
      </div>
    </dialog>
  );
}

interface Question {
  title: string;
  text: ReactNode;
  action: string;
  isDangerous?: boolean;
  answer: (yes: boolean) => void;
}
const question = makeStore<Question | null>(null);

export const ask = (what: Omit<Question, 'answer'>) =>
  new Promise<boolean>((resolve) => {
    question.set({
      ...what,
      answer: (yes) => {
        question.set(null);
        resolve(yes);
      },
    });
  });

interface Message {
  id: number;
  text: string;
  isError: boolean;
}
const messages = makeStore<Message[]>([]);
let nextId = 1;

const remove = (id: number) => messages.set(messages.get().filter((message) => message.id !== id));

/** An error stays until it is closed. */
export function tell(text: string, isError = false) {
  const id = nextId++;
  messages.set([...messages.get(), { id, text, isError }].slice(-4));
  if (!isError) setTimeout(() => remove(id), 5_000);
}

export function Overlays() {
  const asked = question.use();
  return (
    <>
      {asked && (
        <Dialog title={asked.title} onClose={() => asked.answer(false)}>
          <div className="dialog-body">{asked.text}</div>
          <footer>
            <button
              type="button"
              data-focus={asked.isDangerous || undefined}
              onClick={() => asked.answer(false)}
            >
              Back
            </button>
            <button
              type="button"
              className={asked.isDangerous ? 'danger' : 'primary'}
              data-focus={!asked.isDangerous || undefined}
              onClick={() => asked.answer(true)}
            >
              {asked.action}
            </button>
          </footer>
        </Dialog>
      )}
      <div className="messages" role="status" aria-live="polite">
        {messages.use().map((message) => (
          <div
            key={message.id}
            role={message.isError ? 'alert' : undefined}
            className={`message${message.isError ? ' error' : ''}`}
          >
            <Icon name={message.isError ? 'alert' : 'check'} />
            <span>{message.text}</span>
            <button
              type="button"
              className="quiet square"
              aria-label="Dismiss message"
              onClick={() => remove(message.id)}
            >
              <Icon name="close" size={14} />
            </button>
          </div>
        ))}
      </div>
    </>
  );
}

interface DropProps {
  label?: string; // When the button has no words.
  button: ReactNode;
  className?: string;
  kind: 'menu' | 'dialog';
  children: (close: () => void) => ReactNode;
}

/** A button with something below it that is there until one looks elsewhere. */
export function Drop({ label, button, className = 'quiet square', kind, children }: DropProps) {
  const [isOpen, setOpen] = useState(false);
  const root = useRef<HTMLDivElement>(null);
  const panel = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (isOpen) (panel.current?.querySelector<HTMLElement>('button:enabled') ?? panel.current)?.focus();
  }, [isOpen]);
  const close = () => {
    setOpen(false);
    root.current?.querySelector('button')?.focus();
  };
  const move = (event: React.KeyboardEvent) => {
    if (event.key === 'Escape') close();
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    const buttons = [...(panel.current?.querySelectorAll<HTMLElement>('button:enabled') ?? [])];
    if (!step || buttons.length === 0) return;
    event.preventDefault();
    const index = buttons.indexOf(document.activeElement as HTMLElement);
    buttons[(index + step + buttons.length) % buttons.length]?.focus();
  };
  return (
    <div
      className="drop"
      ref={root}
      onKeyDown={isOpen ? move : undefined}
      onBlur={(event) => !root.current?.contains(event.relatedTarget) && setOpen(false)}
    >
      <button
        type="button"
        className={className}
        aria-label={label}
        title={label}
        aria-haspopup={kind}
        aria-expanded={isOpen}
        onClick={() => setOpen(!isOpen)}
      >
        {button}
      </button>
      {isOpen && (
        <div
          className={`drop-panel ${kind === 'menu' ? 'menu' : 'details'}`}
          role={kind}
          aria-label={label ?? 'Details'}
          tabIndex={-1}
          ref={panel}
        >
          {children(close)}
        </div>
      )}
    </div>
  );
}

export interface MenuItem {
  icon: IconName;
  text: string;
  action: () => void;
  isDangerous?: boolean;
  isWrite?: boolean; // Disabled while the server rejects writes.
  isHidden?: boolean;
}

export function Menu({
  items,
  children,
  ...rest
}: {
  label: string;
  items: MenuItem[];
  children: ReactNode;
  className?: string;
}) {
  const block = writeBlock.use();
  const shown = items.filter((item) => !item.isHidden);
  if (shown.length === 0) return null;
  return (
    <Drop {...rest} kind="menu" button={children}>
      {(close) =>
        shown.map((item) => (
          <button
            key={item.text}
            type="button"
            role="menuitem"
            className={item.isDangerous ? 'dangerous' : ''}
            disabled={item.isWrite && !!block}
            title={(item.isWrite && block) || undefined}
            onClick={() => {
              close();
              item.action();
            }}
          >
            <Icon name={item.icon} size={16} />
            {item.text}
          </button>
        ))
      }
    </Drop>
  );
}
