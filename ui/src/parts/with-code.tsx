/** Shows the parts of the server's advice that are between backticks as code. */
export const withCode = (text: string) =>
  text.split('`').map((part, i) => (i % 2 ? <code key={i}>{part}</code> : part));
