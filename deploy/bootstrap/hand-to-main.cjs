// Runs one of our main modules in place of this process, with the compile cache and our module hooks. They halve
// the CPU time of a restart.
"use strict";

const { writeFileSync } = require("node:fs");
const { homedir } = require("node:os");
const { join } = require("node:path");
const { pathToFileURL } = require("node:url");
const { environment, isCheckout, root, userEnvironment } = require("./toolchain.cjs");
const { handOver, replaceProcess } = require("./hand-over.cjs");

const sources = isCheckout ? root : join(root, "dist");
const ending = isCheckout ? ".ts" : ".js";

/**
 * `folder`: of the main module, from the root. A server takes over this process's ID, by which its supervisor signals it.
 * Other commands run as children, because under npm they would get each Ctrl-C twice: from the terminal and from npm.
 * `settings`: further environment variables.
 */
function handToMain(folder, args, { isServer = false, settings = {} } = {}) {
  // As `keelson up` starts them (libs/installer/supervisor/src/installation.ts).
  const hooks = join(sources, "libs/installer/supervisor/src/own-modules", `main${ending}`);
  const quick = `--import=${process.platform === "win32" ? pathToFileURL(hooks).href : hooks}`;
  const env = { ...compileCache(), ...userEnvironment(), ...settings };
  const main = join(sources, folder, `main${ending}`);
  // systemd accepts notifications only from the process that it started.
  if (isServer || process.env.NOTIFY_SOCKET) replaceProcess(process.execPath, [quick, main, ...args], env);
  nameLauncher();
  handOver(process.execPath, [quick, main, ...args], { env });
}

/** For `top` and `ps`, which would show this process as `MainThread`. */
function nameLauncher() {
  try {
    writeFileSync("/proc/self/comm", "keelson-launch");
  } catch {
    // only Linux has this file
  }
}

/** The environment of the checkout's scripts. It enables Node's compile cache, for a process and its children. */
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
