// Runs a program in place of the launcher, so that it does not outlive the process that the user started.
"use strict";

const { spawn } = require("node:child_process");
const { accessSync, constants } = require("node:fs");
const { createRequire } = require("node:module");
const { join } = require("node:path");
const { isCheckout, root } = require("./toolchain.cjs");

/** Replaces this process, so that the program has its ID and gets every signal. Returns only where that is impossible. */
function replaceProcess(command, args, env) {
  if (process.platform === "win32") return; // `process.execve` would print a warning before it throws
  try {
    accessSync(command, constants.X_OK); // `process.execve` aborts the process if it fails
    (process.execve ?? execveOfLibc)(command, [command, ...args], env);
  } catch {
    // The platform has no execve, or the native addon is not installed. The caller starts a child instead.
  }
}

/** Node before 22.15 has no `process.execve`. */
function execveOfLibc(command, argv, env) {
  const libc = createRequire(join(root, isCheckout ? "/" : "dist/"))("koffi").load(null);
  // Node marks the standard streams close-on-exec.
  const [setFlags, noFlags] = [2, 0];
  for (const stream of [0, 1, 2]) libc.func("int fcntl(int, int, ...)")(stream, setFlags, "int", noFlags);
  const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`);
  libc.func("int execve(const char *, const char **, const char **)")(command, [...argv, null], [...variables, null]);
}

/** Runs the program as a child: same terminal, signals passed on, same exit code. */
function handOver(command, args, options) {
  const child = spawn(command, args, { stdio: "inherit", ...options });
  // A terminal sends Ctrl-C to the whole group, so the child has it already; a plain kill reaches only us.
  process.on("SIGINT", () => undefined);
  for (const signal of ["SIGTERM", "SIGHUP"]) process.on(signal, () => child.kill(signal));
  child.once("error", (error) => {
    process.stderr.write(`keelson: cannot run ${command}: ${error.message}\n`);
    process.exit(1);
  });
  if (child.pid === undefined) return;
  // On Windows, Node.js puts its children into a job that ends with it.
  const watchdog = process.platform === "win32" ? undefined : startWatchdog(child.pid);
  child.once("exit", (code, signal) => {
    process.exitCode = signal === null ? code : 1;
    if (watchdog?.pid !== undefined) watchdog.kill("SIGKILL");
  });
}

/**
 * SIGKILL cannot be passed on. So a shell reads from a pipe, which the kernel closes when the launcher dies, and then sends
 * SIGTERM to the program.
 */
function startWatchdog(pid) {
  const script = `trap '' INT TERM HUP; read -r line; kill -TERM ${pid}`;
  const watchdog = spawn("/bin/sh", ["-c", script], { stdio: ["pipe", "ignore", "ignore"] });
  return watchdog.on("error", () => undefined); // the program also runs on a system without a shell
}

module.exports = { handOver, replaceProcess };
