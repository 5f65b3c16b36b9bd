// Runs a program in place of the launcher, so that it does not outlive the process that the user started.
"use strict";

const { spawn } = require("node:child_process");
const { accessSync, constants } = require("node:fs");

/** Replaces this process, so that the program has its ID and gets every signal. Returns only where that is impossible. */
function replaceProcess(command, args, env) {
  if (process.platform === "win32") return; // `process.execve` would print a warning before it throws
  try {
    accessSync(command, constants.X_OK); // `process.execve` aborts the process if it fails
    process.execve(command, [command, ...args], env);
  } catch {
    // The platform has no execve, or the program cannot be run. The caller starts a child instead.
  }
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
