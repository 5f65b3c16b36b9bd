// `keelson chaos`: fault injection on a temporary cluster. The scenarios are a program of their own, in chaos/.
import { spawn } from "node:child_process";
import { fileURLToPath } from "node:url";
import { AppError } from "@keelson/base";
import { sourceEnding } from "@keelson/supervisor";
import { isHelpFlag } from "../arguments.ts";
import type { Command } from "../command.ts";
import { chaosFlags, chaosHelp } from "./chaos-flags.ts";

/** A checkout has all scenarios, and an installed copy has those that need none of its tests. */
const entry = sourceEnding === ".ts" ? "run.ts" : "main.js";
const chaosMain = fileURLToPath(new URL(`../../../../chaos/${entry}`, import.meta.url));

export const chaosCommand: Command = {
  name: "chaos",
  summary: "inject faults into a temporary cluster and check its invariants",
  help: chaosHelp,
  flags: chaosFlags,
  words: ["operator", "leader-kill", "list", "all", "store", "cluster", "nodes", "objectives", "soak", "planted"],
  isTool: (rest) => rest.length > 0 && !rest.some(isHelpFlag),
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
