// Runs etcd's unchanged Go client beside a scenario's own traffic: 200 calls a second and six watches over all members,
// and serializable reads from a second client that knows only one. The program is test/bench/store-go/caller.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { AppError } from "@keelson/base";
import { findProgram } from "@keelson/supervisor";
import { buildGoProgram } from "../../test/harness/go-programs.ts";

/** Times are Unix milliseconds. */
export type GoCall = {
  /** `sole` is a read of the client that knows one member. */
  readonly kind: "put" | "txn" | "get" | "sole";
  readonly beganMs: number;
  readonly endedMs: number;
  readonly error?: string;
  /** For a write: when the last of the watches got it. 0 if one never did. */
  readonly watchedMs: number;
};

const ready = "ready\n";
const logTailLength = 500;

/** Returns the calls that were made during `body`. The second client knows only the first endpoint. */
export async function withGoClient(endpoints: readonly string[], body: () => Promise<void>): Promise<GoCall[]> {
  if (findProgram("go") === undefined) throw new AppError("chaos.tool-missing", "Go is not installed");
  const program = await buildGoProgram(join(import.meta.dirname, "../../test/bench/store-go/caller"), "caller");
  const child = spawn(program, endpoints);
  let output = "";
  let logTail = "";
  child.stdout.on("data", (chunk: Buffer) => (output += chunk.toString()));
  child.stderr.on("data", (chunk: Buffer) => (logTail = (logTail + chunk.toString()).slice(-logTailLength)));
  const closed = once(child, "close");
  try {
    await Promise.race([once(child.stdout, "data"), closed]);
    if (output === ready) await body();
    child.stdin.end();
    await closed;
  } finally {
    child.kill("SIGKILL");
  }
  if (child.exitCode !== 0) throw new Error(`the Go client failed: ${logTail}`);
  return JSON.parse(output.slice(ready.length)) as GoCall[];
}
