// Turns the flags of a `--help` text into a Markdown table, for the two generated reference pages.

export type FlagRow = { readonly name: string; readonly about: string; readonly value: string };

/** A line of a help text that describes a flag. */
export const flagLine = /^ +(--[a-z][a-z0-9-]*) +(.*)$/gm;

export function flagRowsOf(help: string): readonly FlagRow[] {
  return [...help.matchAll(flagLine)].map(([, name = "", text = ""]) => {
    const [, about = text, value = ""] = /^(.*?) \(default ([^:].*)\)$/.exec(text) ?? [];
    return { name, about, value: value === "false" ? "" : value };
  });
}

/** Flags that are accepted only for compatibility are listed below the table. */
export function flagTable(rows: readonly FlagRow[]): string {
  const isAccepted = ({ about }: FlagRow): boolean => /^accepted( for compatibility)?$/.test(about);
  const lines = rows
    .filter((row) => !isAccepted(row))
    .map(({ name, about, value }) => `| \`${name}\` | ${value === "" ? "" : `\`${value}\``} | ${escaped(about)} |`);
  const accepted = rows.filter(isAccepted);
  const rest = accepted.length === 0 ? "" : `\n\nAccepted for compatibility: ${flagNames(accepted)}.`;
  return `| Flag | Default | Meaning |\n|---|---|---|\n${lines.join("\n")}${rest}`;
}

export function flagNames(rows: readonly FlagRow[]): string {
  return rows.map(({ name }) => `\`${name}\``).join(", ");
}

export function sentence(text: string): string {
  const whole = `${text.charAt(0).toUpperCase()}${text.slice(1)}`;
  return whole.endsWith(".") ? whole : `${whole}.`;
}

/** Escapes the characters that would end a table cell or start an HTML tag. */
export function escaped(text: string): string {
  return text.replaceAll("|", "\\|").replaceAll("<", "&lt;");
}
