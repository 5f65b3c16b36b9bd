// Generates docs/reference/flags.md from each component's help text.
import { execFileSync } from "node:child_process";
import { globSync } from "node:fs";
import { join } from "node:path";
import { repository } from "./documents.ts";
import { flagRowsOf, flagTable, sentence } from "./flag-tables.ts";

const introduction = `# Flags of the components

\`npm run docs\` generates this page from each program's \`--help\`. The syntax is that of the [commands](commands.md). With an unknown flag or an
invalid value, a program exits and lists every problem.

- In a cluster, set a flag with \`--extra-args PROCESS.FLAG=VALUE\` of \`keelson up\`, \`init\`, \`join\` or \`reconfigure\`.
- \`keelson-store\` also takes [etcd's variables and configuration file](../store/standalone.md#flags).
- \`keelson-kubelet\` reads a KubeletConfiguration from \`--config\`, and \`keelson-proxy\` a KubeProxyConfiguration.`;

export async function flagReference(): Promise<string> {
  const helps = await Promise.all(globSync("services/*/src/config.ts", { cwd: repository }).map(helpOf));
  const programs = helps.flat().map((help) => {
    const [, name = "", about = ""] = /^(.*?): (.*)/.exec(help) ?? [];
    return `## ${name}\n\n${sentence(about)}\n\n${flagTable(flagRowsOf(help))}`;
  });
  const shared = `## Shared by all programs below\n\n${flagTable(flagRowsOf(sharedHelp()))}`;
  return `${[introduction, shared, ...programs.sort()].join("\n\n")}\n`;
}

/** A service's `config.ts` exports its help text as `…Help`. Importing it costs much less than starting the program. */
async function helpOf(config: string): Promise<readonly string[]> {
  const exported = (await import(join(repository, config))) as Readonly<Record<string, unknown>>;
  return Object.entries(exported).flatMap(([name, value]) =>
    name.endsWith("Help") && typeof value === "string" ? [value] : [],
  );
}

/** Every program prints these flags after its own. */
function sharedHelp(): string {
  const main = join(repository, "services/hollow/src/main.ts");
  const help = execFileSync(process.execPath, [main, "--help"], { encoding: "utf8" });
  return help.split("\nShared by all binaries:\n")[1] ?? "";
}
