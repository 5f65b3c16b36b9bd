// Runs a program that must succeed; its error output becomes the error's message.
import { AppError } from "@keelson/base";
import type { Programs } from "@keelson/ports";

/** Standard output of a program that must succeed; throws AppError `program.refused`. */
export async function run(
  programs: Programs,
  command: string,
  args: readonly string[],
  input?: string,
): Promise<string> {
  const { code, stdout, stderr } = await programs.run(command, args, input === undefined ? {} : { input });
  if (code === 0) return stdout;
  const said = stderr.trim().split("\n").slice(0, 5).join("; ");
  throw new AppError("program.refused", `${command} ${args.join(" ")}: ${said === "" ? `exit code ${code}` : said}`, {
    retryable: true,
  });
}
