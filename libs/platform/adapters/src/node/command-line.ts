// Finds a user's program as Go's os/exec does. On Windows, Node.js would look in the current folder first, which may be
// a stranger's checkout, and it cannot start the .cmd files as which many tools are installed.
import { statSync } from "node:fs";
import { win32 } from "node:path";
import { AppError } from "@keelson/base";

type Env = Readonly<Record<string, string | undefined>>;

/** The arguments of `spawn`, and what to add to its options. */
export type CommandLine = {
  readonly file: string;
  readonly args: readonly string[];
  readonly options: { readonly windowsVerbatimArguments?: true };
};

/** On Windows it throws AppError `program.missing` or `program.failed`. Elsewhere `spawn` does the search. */
export function commandLineOf(command: string, args: readonly string[], env: Env): CommandLine {
  if (process.platform !== "win32") return { file: command, args, options: {} };
  const isFile = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isFile() === true;
  return windowsCommandLine(command, args, { env, isFile });
}

export function windowsCommandLine(
  command: string,
  args: readonly string[],
  { env, isFile }: { readonly env: Env; readonly isFile: (path: string) => boolean },
): CommandLine {
  const variable = (name: string): string | undefined =>
    env[name] ?? Object.entries(env).find(([other]) => other.toUpperCase() === name)?.[1];
  const folders = (variable("PATH") ?? "").replaceAll('"', "").split(";");
  const places = /[\\/:]/.test(command)
    ? [win32.resolve(command)]
    : folders.filter((folder) => win32.isAbsolute(folder)).map((folder) => win32.join(folder, command));
  const endings = programEndings.includes(win32.extname(command).toLowerCase()) ? [""] : programEndings;
  const file = places.flatMap((place) => endings.map((ending) => place + ending)).find(isFile);
  if (file === undefined) throw new AppError("program.missing", `cannot run ${command}: is it installed and on PATH?`);
  if (!/\.(?:bat|cmd)$/i.test(file)) return { file, args, options: {} };
  const words = [file, ...args];
  // cmd.exe interprets these even between quotes.
  if (words.some((word) => /[%\r\n]/.test(word)))
    throw new AppError("program.failed", `${file} is a batch file, so its arguments cannot have % or a line break`);
  const shell = win32.join(variable("SYSTEMROOT") ?? "C:\\Windows", "System32", "cmd.exe");
  const line = `"${words.map(batchWord).join(" ")}"`;
  return { file: shell, args: ["/d", "/v:off", "/s", "/c", line], options: { windowsVerbatimArguments: true } };
}

const programEndings = [".com", ".exe", ".bat", ".cmd"];

/** A doubled quote keeps cmd.exe inside the quotes. Backslashes before a quote are doubled for the program behind it. */
function batchWord(word: string): string {
  if (/^[\w./:@+-]+$/.test(word)) return word;
  return `"${word.replaceAll(/(\\*)("|$)/g, "$1$1$2$2")}"`;
}
