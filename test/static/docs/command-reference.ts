// Generates docs/reference/commands.md from the catalogue of `keelson`.
import { commands } from "@keelson/service-cli/catalogue";
import { escaped, flagLine, flagNames, type FlagRow, flagRowsOf, flagTable, sentence } from "./flag-tables.ts";

const introduction = `# Commands

Every command of \`keelson\`, which also runs as \`kubectl keelson\`. \`npm run docs\` generates this page from their \`--help\`. The exit code
is 0 on success, and 1 on an [error](errors.md).

Flags use Go's syntax: \`--name value\`, \`--name=value\` or \`-name value\`. A boolean flag needs no value, is off unless a
default is given, and has a form \`--no-name\`. For a list, separate the values with commas or repeat the flag. Durations look like \`500ms\`, \`1m30s\` or \`2h\`. A name in brackets, such as
\`[$KEELSON_RUNTIME]\`, is an environment variable that applies when the flag is not set.`;

/** A flag that this many commands have in the same form is described once. */
const commonCommandsMin = 3;

/** Flags whose help is worded in several ways, with one description for all of their common forms. */
const unifiedRows: readonly FlagRow[] = [
  { name: "--data-dir", value: "", about: "data directory of a [local cluster](../cluster/local.md)" },
  { name: "--json", value: "", about: "print JSON (-o json); -o yaml prints YAML" },
  { name: "--root", value: "/", about: "root directory of a machine's files; lets several machines share one host" },
];

export function commandReference(): string {
  const common = commonRows();
  const sorted = commands.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const index = sorted.map(({ name }) => `[${name}](#keelson-${name.replaceAll(" ", "-")})`).join(", ");
  const sections = sorted.map(({ name, summary, help }) => {
    const rows = flagRowsOf(help);
    const shared = rows.filter((row) => common.has(keyOf(row)));
    const own = rows.filter((row) => !common.has(keyOf(row)));
    return [
      `## keelson ${name}`,
      ...descriptionOf(help, summary),
      ...(own.length === 0 ? [] : [flagTable(own)]),
      ...(shared.length === 0 ? [] : [`[Common](#common-flags): ${flagNames(shared)}`]),
    ].join("\n\n");
  });
  return `${[introduction, index, "## Common flags", flagTable([...new Set(common.values())]), ...sections].join("\n\n")}\n`;
}

/** The description of each common form of a flag. Of a flag that is not unified, only the most frequent form can be common. */
function commonRows(): ReadonlyMap<string, FlagRow> {
  const rows = commands.flatMap(({ help }) => flagRowsOf(help)).toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
  const common = new Map<string, FlagRow>();
  for (const [name, named] of Map.groupBy(rows, (row) => row.name)) {
    const unified = unifiedRows.find((row) => row.name === name);
    const forms = [...Map.groupBy(named, keyOf).values()]
      .filter((alike) => alike.length >= commonCommandsMin)
      .sort((a, b) => b.length - a.length);
    for (const row of unified === undefined ? (forms[0] ?? []) : forms.flat()) common.set(keyOf(row), unified ?? row);
  }
  return common;
}

function keyOf({ name, about, value }: FlagRow): string {
  return `${name} ${value} ${about}`;
}

/** The paragraphs of a help text without its flags. It begins with `USAGE: text`, or with a line of usage only. */
function descriptionOf(help: string, summary: string): readonly string[] {
  const [, usage = "", separator, rest = ""] = /^(.*?)(: |\n|$)([\s\S]*)$/.exec(help.replaceAll(flagLine, "")) ?? [];
  const text = separator === ": " ? rest : `${sentence(summary)}\n${rest.trim()}`;
  const indented = /((?:^ {2}.*\n?)+)/m;
  const [first = "", ...others] = text.split(indented).filter((part) => part.trim() !== "");
  const prose = (part: string): string => escaped(part.trim()).replaceAll(/\n{3,}/g, "\n\n");
  return [
    `\`${usage}\`: ${prose(first.charAt(0).toLowerCase() + first.slice(1))}`,
    ...others.map((part) => (indented.test(part) ? `\`\`\`text\n${part.trimEnd()}\n\`\`\`` : prose(part))),
  ];
}
