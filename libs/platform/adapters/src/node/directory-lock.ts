// Ensures one process per data directory, with two locks that the kernel releases however the process ends. A listening
// Unix socket excludes processes in this network namespace, on any filesystem; its name is derived from the directory's
// real path, because socket paths are limited to about 100 bytes. A flock on the file `lock` also excludes other
// containers.
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { openSync, realpathSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AppError, messageOf } from "@keelson/base";
import { makeDirectories } from "./directories.ts";

/** Takes the lock until the process ends. Rejects with AppError `dir.locked` when another process holds it. */
export async function lockDirectory(directory: string): Promise<void> {
  try {
    makeDirectories(directory);
  } catch (error) {
    throw new AppError("dir.unusable", `cannot make the data directory ${directory}: ${messageOf(error)}`, {
      cause: error,
    });
  }
  const name = createHash("sha256").update(realpathSync(directory)).digest("hex").slice(0, 32);
  // Linux: an abstract name, gone with the process. Elsewhere a file that may be left behind.
  const path = process.platform === "linux" ? `\0keelson-lock-${name}` : join(tmpdir(), `keelson-lock-${name}.sock`);
  const server = createServer((socket) => socket.destroy());
  await new Promise<void>((resolve, reject) => {
    server.once("error", (error) => {
      const held = "code" in error && error.code === "EADDRINUSE";
      const problem = held
        ? `the data directory ${directory} is in use by another process`
        : `cannot lock ${directory}: ${messageOf(error)}`;
      reject(new AppError(held ? "dir.locked" : "dir.unusable", problem, { cause: error }));
    });
    server.listen({ path }, resolve);
  });
  server.unref();
  lockFile(directory);
}

/**
 * Node has no flock(2). The lock belongs to the open file and not to the process, so the `flock` program takes it on
 * our descriptor and exits. Without that program (macOS), only the socket lock applies.
 */
function lockFile(directory: string): void {
  const inherited = 3;
  let file: number;
  try {
    file = openSync(join(directory, "lock"), "a", 0o600);
  } catch (error) {
    throw new AppError("dir.unusable", `cannot write to ${directory}: ${messageOf(error)}`, { cause: error });
  }
  const { status } = spawnSync("flock", ["--nonblock", String(inherited)], {
    stdio: ["ignore", "ignore", "ignore", file],
  });
  if (status === 1)
    throw new AppError(
      "dir.locked",
      `the data directory ${directory} is in use by another process, perhaps of another container`,
    );
}
