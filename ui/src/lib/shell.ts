/** Whether a command has syntax that only a shell acts on: operators, substitution or wildcards. */
export function needsShell(command: string): boolean {
  const unquoted = command.replace(/\\.|'[^']*'|"(?:\\.|[^"\\])*"/gs, (part) =>
    part[0] === '"' && /(?<!\\)(\$[\w{(]|`)/.test(part) ? '`' : 'x',
  );
  return /[&|<>`*]|\$[a-z_{(]|[;\n]\s*\S/i.test(unquoted.trim());
}
