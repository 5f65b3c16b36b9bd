// Asks one of our own programs whether it accepts its command line, without starting it.
import { execFile } from "node:child_process";
import { ownModulesFlag, type ProcessSpec } from "@keelson/supervisor";

const checkLimitMs = 120_000;

/** What the program objects to. Undefined also for other projects' programs, which have no such check. */
export function flagObjection(spec: ProcessSpec | undefined): Promise<string | undefined> {
  if (spec === undefined || !spec.args.includes(ownModulesFlag)) return Promise.resolve(undefined);
  // What precedes Node.js enters the namespaces of a node, which need not exist yet.
  const args = spec.args.slice(spec.args.indexOf(process.execPath) + 1);
  return new Promise((resolve) => {
    execFile(process.execPath, [...args, "--check-flags"], { timeout: checkLimitMs }, (error, _stdout, stderr) => {
      const said = stderr
        .trim()
        .replace(/^keelson-[a-z-]+: /, "")
        .replace(/\.( Run \S+ --help.*)?$/, "");
      resolve(error === null ? undefined : said || error.message);
    });
  });
}
