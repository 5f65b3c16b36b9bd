// Runs a benchmark several times, each in a new process, so that no run inherits the heap or compiled code of another.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mergeReports } from "./merge-reports.ts";

/** `args` are those of `node`. Prints each run's report and then the merged one. Returns whether all runs succeeded. */
export async function repeatRuns(args: readonly string[], runs: number): Promise<boolean> {
  const reports: string[] = [];
  let failed = 0;
  for (let run = 1; run <= runs; run++) {
    process.stdout.write(`== run ${run} of ${runs}\n`);
    const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] });
    let report = "";
    child.stdout.setEncoding("utf8").on("data", (text: string) => {
      report += text;
      process.stdout.write(text);
    });
    await once(child, "close");
    if (child.exitCode !== 0) failed++;
    reports.push(report);
  }
  process.stdout.write(`== median and range of ${runs} runs, of which ${failed} failed\n${mergeReports(reports)}`);
  return failed === 0;
}
