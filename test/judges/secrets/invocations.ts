// Derives ways to run a `keelson` command from its flags alone, so that a new command or flag is tried unasked.
import { withOutputFormat } from "../../../services/cli/src/arguments.ts";
import type { Command } from "../../../services/cli/src/command.ts";
import { asYaml } from "../../../services/cli/src/yaml-output.ts";

/** Flags that ask for the values, or that make a command run until it is interrupted. */
const unusedFlags: ReadonlySet<string> = new Set(["show-secrets", "secret-values", "follow", "serve"]);

/** Each output format, each switch in text and in JSON, and each value of a flag that has a list of them. */
export function variantsOf({ flags }: Command): readonly (readonly string[])[] {
  const formats = Object.hasOwn(flags, "json") ? [["--json"], ["-o", "yaml"]] : [];
  const settings = Object.entries(flags).flatMap(([name, flag]) => {
    if (unusedFlags.has(name) || name === "json") return [];
    if (flag.kind === "bool") return [[`--${name}`], ...formats.slice(0, 1).map((format) => [`--${name}`, ...format])];
    const values = flag.kind === "string" ? (flag.oneOf ?? []) : [];
    return values.filter((value) => value !== flag.default).map((value) => [`--${name}=${value}`]);
  });
  return [...formats, ...settings];
}

export type Outcome = { readonly hasRun: boolean; readonly output: string };

/** Runs it in this process, which is many times faster. `hasRun` is false if it threw an error. */
export async function invoke(
  command: Command,
  words: readonly string[],
  env: Record<string, string>,
): Promise<Outcome> {
  let output = "";
  const write = (text: string): void => void (output += text);
  try {
    const once = command.flags["follow"]?.default === true ? ["--follow=false"] : [];
    const { argv, isYaml } = withOutputFormat(command.flags, [...words, ...once]);
    const out = isYaml ? asYaml(write) : write;
    await command.run(argv, { env, out, err: write, problem: write, interactive: false, journal: false });
    return { hasRun: true, output };
  } catch (error) {
    return { hasRun: false, output: `${output}\n${String(error)}` };
  }
}
