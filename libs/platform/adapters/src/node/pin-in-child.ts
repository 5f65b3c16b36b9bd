// Pins a path in a child process. A call on a file server that does not answer cannot be cancelled, and four of them would
// take all threads that this process has for files. A child can be killed.
import { spawn } from "node:child_process";
import { extname, join } from "node:path";
import { createInterface } from "node:readline";
import { AppError } from "@keelson/base";
import type { PinnedFile } from "@keelson/ports";
import type { PinAnswer, PinRequest } from "./pin-main.ts";

const main = join(import.meta.dirname, `pin-main${extname(import.meta.filename)}`);

/** Rejects as `pin` of descriptors.ts does, or with AppError `program.timeout`. The child lives until the release. */
export async function pinInChild(request: PinRequest, timeoutMs: number): Promise<PinnedFile> {
  const child = spawn(process.execPath, [main, JSON.stringify(request)], { stdio: ["pipe", "pipe", "ignore"] });
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  const timer = setTimeout(() => {
    reject(new AppError("program.timeout", `${request.root} did not answer in ${timeoutMs} ms`, { retryable: true }));
  }, timeoutMs);
  child.on("error", reject);
  const closed = new Promise((ended) => child.once("close", ended));
  child.once("close", (code, signal) => reject(new Error(`${main} ended with ${signal ?? `exit code ${code}`}`)));
  createInterface({ input: child.stdout }).once("line", resolve);
  // Until the child is gone, its descriptor keeps the file system from being unmounted.
  const release = async (): Promise<void> => {
    child.kill("SIGKILL");
    await closed;
  };
  try {
    const answer = JSON.parse(await promise) as PinAnswer;
    if (!answer.ok) throw Object.assign(new Error(answer.message), { code: answer.code });
    return { path: answer.path, facts: answer.facts, release };
  } catch (error) {
    child.kill("SIGKILL");
    throw error;
  } finally {
    clearTimeout(timer);
  }
}
