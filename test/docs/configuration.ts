// Generates docs/reference/flags.md from each program's `--help`.
import { execFileSync } from "node:child_process";
import { globSync } from "node:fs";
import { join } from "node:path";
import { commands } from "@keelson/service-cli/catalogue";
import { repository } from "./documents.ts";

const introduction = `# Configuration

This page lists every flag with its default. \`npm run docs\` generates it from each program's \`--help\`.

Flags use Go's syntax: \`--name value\`, \`--name=value\` or \`-name value\`. A boolean flag needs no value, and \`--no-name\` turns it
off. For a list, separate the values with commas or repeat the flag. Durations look like \`500ms\`, \`1m30s\` or \`2h\`. A name in brackets, such as
\`[$KEELSON_RUNTIME]\`, is an environment variable that applies when the flag is not set. With an unknown flag or an invalid value,
the program exits and lists every problem.

- \`keelson\` keeps a local cluster in a data directory: \`.keelson\` in a checkout, \`~/.local/state/keelson\` for an installed copy,
  or the one in \`--data-dir\`. On a machine the default is \`/var/lib/keelson\`.
- On a machine, set a component's flags with \`--extra-args PROCESS.FLAG=VALUE\`; see [Machines](../cluster/machines.md).
- \`keelson-store\` also reads each flag from an \`ETCD_…\` variable and from \`--config-file\`. Its
  [operations guide](../store/standalone.md#flags) lists the etcd flags that it ignores or rejects.
- \`keelson-kubelet\` reads a KubeletConfiguration from \`--config\`, and \`keelson-proxy\` a KubeProxyConfiguration.
`;

type Row = { readonly name: string; readonly about: string; readonly value: string };

export function configurationPage(): string {
  const env = { ...process.env, NODE_COMPILE_CACHE: join(repository, "node_modules/.cache/node") };
  const own = commands.flatMap(({ name, summary, help }) => {
    const rows = rowsOf(help).filter(({ about }) => about !== "the cluster's data directory");
    return rows.length === 0 ? [] : [`### keelson ${name}\n\n${sentence(summary)}\n\n${table(rows)}`];
  });
  const helps = globSync("services/*/src/main.ts", { cwd: repository })
    .filter((main) => !main.startsWith("services/cli/"))
    .map((main) => execFileSync(process.execPath, [join(repository, main), "--help"], { encoding: "utf8", env }));
  const [, shared = ""] = (helps[0] ?? "").split("\nShared by all binaries:\n");
  const programs = helps.map((help) => {
    const [first = ""] = help.split("\n", 1);
    const [name = "", about = ""] = first.split(": ");
    const [flags = ""] = help.split("\nShared by all binaries:\n");
    return `## ${name}\n\n${sentence(about)}\n\n${table(rowsOf(flags))}`;
  });
  return `${[
    introduction,
    `## keelson\n\n${own.join("\n\n")}`,
    `## Shared by all programs below\n\n${table(rowsOf(shared))}`,
    ...programs.sort(),
  ].join("\n\n")}\n`.replaceAll(/\n{3,}/g, "\n\n");
}

function rowsOf(help: string): readonly Row[] {
  return [...help.matchAll(/^ +(--[a-z][a-z0-9-]*) +(.*)$/gm)].map(([, name = "", text = ""]) => {
    const [, about = text, value = ""] = /^(.*?) \(default ([^:].*)\)$/.exec(text) ?? [];
    return { name, about, value };
  });
}

/** Flags that are accepted only for compatibility are listed below the table. */
function table(rows: readonly Row[]): string {
  const accepted = rows.filter(({ about }) => about === "accepted").map(({ name }) => `\`${name}\``);
  const lines = rows
    .filter(({ about }) => about !== "accepted")
    .map(({ name, about, value }) => `| \`${name}\` | ${value === "" ? "" : `\`${value}\``} | ${escaped(about)} |`);
  const rest = accepted.length === 0 ? "" : `\n\nAccepted without effect: ${accepted.join(", ")}.`;
  return `| Flag | Default | Meaning |\n|---|---|---|\n${lines.join("\n")}${rest}`;
}

function sentence(text: string): string {
  const whole = `${text.charAt(0).toUpperCase()}${text.slice(1)}`;
  return whole.endsWith(".") ? whole : `${whole}.`;
}

/** Escapes the characters that would end a table cell or start an HTML tag. */
function escaped(text: string): string {
  return text.replaceAll("|", "\\|").replaceAll("<", "&lt;");
}
