// Runs the user's helm or kubectl. The current directory may be the checkout of a stranger's pull request, so no program is
// taken from it, and no shell interprets an argument.
import { execFile } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, isAbsolute, join } from "node:path";
import { commandLineOf } from "@keelson/adapters/node";
import { AppError } from "@keelson/base";
import type { CommandContext } from "../command.ts";
import { errorCharsMax, inputBytesMax, programMsMax } from "./limits.ts";

/** The variables of a process. */
export type Environment = CommandContext["env"];

/** The output of a program that has succeeded, or the error message of one that has failed. */
export type Outcome = { readonly ok: true; readonly output: string } | { readonly ok: false; readonly message: string };

/** Runs a program from the absolute folders of PATH. Throws AppError `cli.no-tool` if there is none. */
export function runProgram(name: string, args: readonly string[], env: Environment): Promise<Outcome> {
  const folders = (env["PATH"] ?? env["Path"] ?? "").split(delimiter).filter((folder) => isAbsolute(folder));
  // An empty PATH would stand for the current directory.
  const PATH = folders.join(delimiter) || "/usr/bin";
  const options = {
    env: { ...env, PATH },
    maxBuffer: inputBytesMax,
    timeout: programMsMax,
    killSignal: "SIGKILL",
  } as const;
  return new Promise((resolve, reject) => {
    const line = commandLineOf(name, args, options.env);
    const child = execFile(line.file, line.args, { ...line.options, ...options }, (error, output, errors) => {
      if (error === null) return resolve({ ok: true, output });
      if (error.code === "ENOENT" || error.code === "EACCES")
        return reject(new AppError("cli.no-tool", `cannot run ${name}: is it installed and on PATH?`));
      // The error's own message repeats the arguments, which may hold a password.
      resolve({ ok: false, message: limitMessage(error) ?? lastError(errors) });
    });
    child.stdin?.end();
  });
}

function limitMessage({
  code,
  killed,
}: {
  readonly code?: unknown;
  readonly killed?: boolean | undefined;
}): string | undefined {
  if (code === "ERR_CHILD_PROCESS_STDIO_MAXBUFFER") return `it printed more than ${inputBytesMax} bytes`;
  return killed === true ? `it did not end within ${programMsMax / 1000} seconds` : undefined;
}

/** Both programs print warnings first, and then a line that begins with "Error:". */
function lastError(errors: string): string {
  const message = errors.slice(Math.max(0, errors.search(/^error: /im))).replace(/^error: /i, "");
  return (
    message
      .trim()
      .replaceAll(/\s*\n\s*/g, " ")
      .slice(0, errorCharsMax) || "it failed without a message"
  );
}

/** Makes a folder that only the user can read, and removes it with the stack. */
export async function temporaryFolder(cleanup: AsyncDisposableStack): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), "keelson-plan-"));
  cleanup.defer(() => rm(folder, { recursive: true, force: true }));
  return folder;
}
