// Runs the `keelson` command of this installation, from whichever Node.js the test runner uses.
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { existsSync } from "node:fs";
import type { Socket } from "node:net";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { AppError, checkOptions } from "@keelson/base";
import type { ClusterOptions } from "./contract.ts";

export type Host = {
  readonly kubeconfig: string;
  /** Closes the host's standard input, at which it removes the cluster and ends. */
  readonly stop: () => Promise<void>;
};

/** Of the checkout or, once installed, its `dist`. */
const root = join(import.meta.dirname, "../../../..");
const stderrLengthMax = 8_000;

/**
 * Starts `keelson test-cluster serve` and waits until the cluster is ready. The host has its own process group, so that
 * it survives a signal to the runner's group and can clean up. It does not keep this process running.
 */
export async function launchHost(options: ClusterOptions, moreFlags: readonly string[] = []): Promise<Host> {
  const child = spawnKeelson(["test-cluster", "serve", ...flagsOf(options), ...moreFlags], { detached: true });
  const ended = endOf(child);
  const line = await Promise.race([firstLineOf(child), ended.then(() => undefined)]);
  if (line === undefined) throw new AppError("test-cluster.start", `the test cluster did not start: ${await ended}`);
  const handles = [child, ...([child.stdin, child.stdout, child.stderr] as Socket[])];
  for (const handle of handles) handle.unref();
  const { kubeconfig, warnings } = JSON.parse(line) as { readonly kubeconfig: string; readonly warnings: string[] };
  for (const warning of warnings) process.stderr.write(`keelson: ${warning}\n`);
  // Otherwise the tests would see only refused connections.
  void ended.then(
    (problem) => child.exitCode !== 0 && process.stderr.write(`keelson: the test cluster ended: ${problem}\n`),
  );
  return {
    kubeconfig,
    stop: async () => {
      for (const handle of handles) handle.ref();
      child.stdin.end();
      await ended;
    },
  };
}

/** Runs a command to its end. Throws its message if it fails. */
export async function runKeelson(args: readonly string[]): Promise<void> {
  const child = spawnKeelson(args, { detached: false });
  child.stdout.resume();
  const problem = await endOf(child);
  if (child.exitCode !== 0) throw new AppError("test-cluster.failed", `keelson ${args[0]} failed: ${problem}`);
}

function flagsOf(options: ClusterOptions): string[] {
  checkOptions("startCluster", options, { known: ["controllers", "nodes", "apiserverArgs"] });
  const { controllers, nodes, apiserverArgs = [] } = options;
  if (!Array.isArray(apiserverArgs) || !apiserverArgs.every((argument) => typeof argument === "string"))
    throw new TypeError('apiserverArgs must be an array of strings, such as ["--name=value"]');
  const values = { controllers, nodes };
  return [
    ...Object.entries(values).flatMap(([name, value]) => (value === undefined ? [] : [`--${name}=${value}`])),
    ...apiserverArgs.map((argument) => `--apiserver-arg=${argument}`),
  ];
}

function spawnKeelson(args: readonly string[], { detached }: { detached: boolean }): ChildProcessWithoutNullStreams {
  // The runner's loaders, debugger and coverage are not meant for the cluster.
  const env = { ...process.env, NODE_OPTIONS: "", NODE_V8_COVERAGE: "" };
  const child = spawn(process.execPath, [...keelsonArgs(), ...args], { env, detached });
  child.stdin.on("error", () => undefined); // it has ended, which `endOf` reports
  return child;
}

function keelsonArgs(): readonly string[] {
  const ending = existsSync(join(root, "services/cli/src/main.ts")) ? "ts" : "js";
  return [
    `--import=${pathToFileURL(join(root, `libs/installer/supervisor/src/own-modules/main.${ending}`)).href}`,
    join(root, `services/cli/src/main.${ending}`),
  ];
}

function firstLineOf({ stdout }: ChildProcessWithoutNullStreams): Promise<string> {
  return new Promise((resolve) => {
    let text = "";
    stdout.setEncoding("utf8").on("data", (piece: string) => {
      text += piece;
      if (text.includes("\n")) resolve(text.slice(0, text.indexOf("\n")));
    });
  });
}

/** Resolves when the child has ended, with the last of what it wrote to standard error. */
function endOf(child: ChildProcessWithoutNullStreams): Promise<string> {
  let text = "";
  child.stderr.setEncoding("utf8").on("data", (piece: string) => (text = (text + piece).slice(-stderrLengthMax)));
  return new Promise((resolve) => {
    child.once("error", (error) => resolve(error.message));
    child.once("close", (code, signal) =>
      resolve(text.trim().replace(/^keelson: /, "") || (signal === null ? `exit code ${code}` : `killed by ${signal}`)),
    );
  });
}
