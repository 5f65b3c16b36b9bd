// Strings in containerd's configuration files.

/** A JSON string is a TOML string, except that TOML forbids a raw DEL. */
export function quoted(text: string): string {
  return JSON.stringify(text.toWellFormed()).replaceAll("\u007f", "\\u007f");
}
