// `keelson chaos`: fault injection on a temporary cluster. The scenarios are in chaos/ and are not shipped; this runs
// them.
import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { AppError } from "@keelson/base";
import type { Command } from "../command.ts";

const chaosMain = fileURLToPath(new URL("../../../../chaos/run.ts", import.meta.url));

export const chaosCommand: Command = {
  name: "chaos",
  summary: "inject faults into a temporary cluster and check its invariants",
  help: `keelson chaos SCENARIO|all|list: run fault-injection scenarios. They are only in the source repository: see chaos/README.md.
To test an operator of your own, see keelson chaos operator --help.`,
  flags: {},
  words: ["operator", "list", "all", "store", "cluster", "nodes", "objectives", "soak", "planted"],
  // The scenario runner prints its own help.
  isTool: () => existsSync(chaosMain),
  run: (argv) =>
    new Promise((resolve, reject) => {
      if (!existsSync(chaosMain))
        throw new AppError(
          "cli.usage",
          "the scenarios are in the source repository; run it there, or try keelson chaos operator",
        );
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
