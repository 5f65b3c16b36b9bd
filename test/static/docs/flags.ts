// Looks up Keelson's commands and flags in the generated reference pages, for tests of the command lines in documents and
// deployment files.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { repository } from "./documents.ts";

const sections = sectionsOf("docs/reference/flags.md");

/** The section of each sub-command, by its name, such as `store up`. */
export const commandSections: ReadonlyMap<string, string> = new Map(
  sectionsOf("docs/reference/commands.md").flatMap((section) => {
    const name = /^keelson (.*)/.exec(section)?.[1];
    return name === undefined ? [] : [[name, section]];
  }),
);

function sectionsOf(page: string): readonly string[] {
  return readFileSync(join(repository, page), "utf8").split(/^## /m);
}

/** The flags that docs/reference/flags.md lists for a program such as `keelson-store`. Empty for an unknown program. */
export function flagsOfProgram(program: string): ReadonlySet<string> {
  const own = sections.find((section) => section.startsWith(`${program}\n`));
  if (own === undefined) return new Set();
  const shared = sections.find((section) => section.startsWith("Shared by all programs")) ?? "";
  return new Set([...`${own}${shared}`.matchAll(/`(--[a-z][a-z0-9-]*)`/g)].map(([, flag = ""]) => flag));
}

/** Sub-commands that pass their arguments to another program. */
const wrappers: ReadonlySet<string> = new Set(["at", "kubectl", "etcdctl", "node shell"]);

/** The flags in a command line that `keelson` or a `keelson-…` program does not have. Other programs are not checked. */
export function unknownFlags(commandLine: string): readonly string[] {
  const [, program, rest = ""] = /^(?:\w+=\S* )*(keelson(?:-[a-z-]+)?) ([^|;>]*)/.exec(commandLine) ?? [];
  if (program === undefined) return [];
  const given = [...rest.matchAll(/(?:^|\s)(--[a-z][a-z0-9-]*)/g)].map(([, flag = ""]) => flag);
  const known = program === "keelson" ? flagsOfSubcommand(rest) : flagsOfProgram(program);
  return given.filter((flag) => flag !== "--help" && known?.has(flag) === false);
}

/** Undefined for a wrapper, whose flags belong to the other program. */
function flagsOfSubcommand(words: string): ReadonlySet<string> | undefined {
  const [name] = [...commandSections.keys()]
    .filter((one) => `${words} `.startsWith(`${one} `))
    .sort((a, b) => b.length - a.length);
  if (name === undefined) return new Set(["--version"]);
  return wrappers.has(name) ? undefined : new Set(commandSections.get(name)?.match(/--[a-z][a-z0-9-]*/g));
}
