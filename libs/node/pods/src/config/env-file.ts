// Reads one variable from the file of a `fileKeyRef`. The format is a subset of POSIX shell: lines of NAME='value',
// where the value is literal and may span lines, with blank lines and comments between them.

export type EnvFileResult =
  /** `value` is undefined if the file does not set the variable. */
  { readonly ok: true; readonly value: string | undefined } | { readonly ok: false; readonly line: number };

/** The first assignment counts. A failure names only the line, because the file may hold secrets. */
export function envFileValue(text: string, key: string): EnvFileResult {
  const statement = /[ \t]*(?:#[^\n]*|([^\s=#][^\n=]*)=(?:'([^']*)'|(?=[ \t]))(?:[ \t]+(?:#[^\n]*)?)?)?\r?(?:\n|$)/y;
  while (statement.lastIndex < text.length) {
    const start = statement.lastIndex;
    const match = statement.exec(text);
    const name = match?.[1];
    if (match === null || name?.trimEnd() !== name) return { ok: false, line: text.slice(0, start).split("\n").length };
    if (name === key) return { ok: true, value: match[2] ?? "" };
  }
  return { ok: true, value: undefined };
}
