// Runs one of our main modules under Node 24 in place of this process, with the compile cache and our module hooks. They halve
// the CPU time of a restart.
"use strict";

const { writeFileSync } = require("node:fs");
const { createRequire } = require("node:module");
const { homedir } = require("node:os");
const { join } = require("node:path");
const { environment, isCheckout, nodeBinary, root } = require("./toolchain.cjs");
const { handOver } = require("./hand-over.cjs");

const sources = isCheckout ? root : join(root, "dist");
const ending = isCheckout ? ".ts" : ".js";

/** `folder`: of the main module, from the root. */
function handToMain(folder, args) {
  // As `keelson up` starts them (libs/installer/supervisor/src/installation.ts).
  const quick = `--import=${join(sources, "libs/installer/supervisor/src/own-modules", `main${ending}`)}`;
  const main = join(sources, folder, `main${ending}`);
  if (process.env.NOTIFY_SOCKET) replaceProcess(nodeBinary(), [quick, main, ...args], compiledOnce());
  nameLauncher();
  handOver(nodeBinary(), [quick, main, ...args], { env: compiledOnce() });
}

/**
 * systemd accepts notifications only from the process that it started, so the program must keep this process's id.
 * Node before 22.15 has no `process.execve`, hence the C library. Returns only if the call fails.
 */
function replaceProcess(command, args, env) {
  const libc = createRequire(`${sources}/`)("koffi").load(null);
  // Node marks the standard streams close-on-exec.
  const [setFlags, noFlags] = [2, 0];
  for (const stream of [0, 1, 2]) libc.func("int fcntl(int, int, ...)")(stream, setFlags, "int", noFlags);
  const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`);
  const execve = libc.func("int execve(const char *, const char **, const char **)");
  execve(command, [command, ...args, null], [...variables, null]);
}

/** For `top` and `ps`, which would show this process as `MainThread`. */
function nameLauncher() {
  try {
    writeFileSync("/proc/self/comm", "keelson-launch");
  } catch {
    // only Linux has this file
  }
}

/** The environment that enables Node's compile cache, for a process and its children. */
function compiledOnce() {
  return { ...compileCache(), ...environment() };
}

/** Node runs without the cache if the directory is not writable. */
function compileCache() {
  if (isCheckout) return { NODE_COMPILE_CACHE: join(root, "node_modules/.cache/node") };
  try {
    return { NODE_COMPILE_CACHE: join(process.env.XDG_CACHE_HOME || join(homedir(), ".cache"), "keelson/node") };
  } catch {
    return {}; // a user without a home, as in some containers
  }
}

module.exports = { compiledOnce, handToMain };
