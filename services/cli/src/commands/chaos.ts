// `keelson chaos`: fault injection on a temporary cluster. The scenarios are a program of their own, in chaos/.
import { spawn } from "node:child_process";
import { fileURLToPath } from "node:url";
import { AppError } from "@keelson/base";
import { sourceEnding } from "@keelson/supervisor";
import type { Command } from "../command.ts";

/** A checkout has all scenarios, and an installed copy has those that need no root. */
const entry = sourceEnding === ".ts" ? "run.ts" : "main.js";
const chaosMain = fileURLToPath(new URL(`../../../../chaos/${entry}`, import.meta.url));

export const chaosCommand: Command = {
  name: "chaos",
  summary: "inject faults into a temporary cluster and check its invariants",
  help: `keelson chaos SCENARIO|all|list: inject a fault, such as leader-kill, into a temporary cluster, and check what its clients saw.
The exit code is 0 if every run passed, 1 if one failed, and 2 if one was inconclusive.
keelson chaos --help explains the flags, such as --faults, --seconds, --seed, --report-dir, --etcd, --port-base and --json.`,
  flags: {},
  words: ["operator", "leader-kill", "list", "all", "store", "cluster", "nodes", "objectives", "soak", "planted"],
  // The scenario runner prints its own help.
  isTool: () => true,
  run: (argv) =>
    new Promise((resolve, reject) => {
      const child = spawn(process.execPath, [chaosMain, ...argv], { stdio: "inherit" });
      // The terminal sends Ctrl-C to the child too; this process waits until the child has cleaned up.
      const wait = (): void => undefined;
      process.on("SIGINT", wait);
      process.on("SIGTERM", () => child.kill("SIGTERM"));
      child.once("error", (error) =>
        reject(new AppError("cli.start-failed", "cannot run the scenarios", { cause: error })),
      );
      child.once("exit", (code) => resolve(code ?? 1));
    }),
};
