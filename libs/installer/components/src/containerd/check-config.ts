// Asks the installed containerd about a configuration before it gets it, because one that it cannot read stops every pod
// operation on the node.
import { execFile, spawnSync } from "node:child_process";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { promisify } from "node:util";

const timeoutMs = 60_000;

/**
 * Why containerd would not start with `config` in `file`, which is left as it is. Undefined also when containerd gives no
 * answer: it cannot be started then either, whatever its configuration.
 */
export function configProblem(file: string, config: string): string | undefined {
  const candidate = `${file}.check`;
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  try {
    writeFileSync(candidate, config, { mode: 0o600 });
    // Standard output would repeat the credentials.
    const { status, stderr } = spawnSync("containerd", ["--config", candidate, "config", "dump"], {
      encoding: "utf8",
      stdio: ["ignore", "ignore", "pipe"],
      timeout: timeoutMs,
    });
    if (status === 0 || status === null) return undefined;
    return stderr.trim().split("\n").at(-1)?.replace(`${candidate}: `, "") || `exit code ${status}`;
  } finally {
    rmSync(candidate, { force: true });
  }
}

export async function containerdMajorVersion(): Promise<number> {
  const { stdout } = await promisify(execFile)("containerd", ["--version"], { timeout: timeoutMs });
  return Number(/ v?(\d+)\.\d/.exec(stdout)?.[1] ?? 2);
}
