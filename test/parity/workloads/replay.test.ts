// Proves that Keelson behaves as upstream did when the scenarios were recorded. The nightly tier runs all of them.
import { expect, test } from "vitest";
import { whyNoMachine } from "../../e2e/offline-machine.ts";
import { compareWorkloads } from "./compare.ts";

const problem = whyNoMachine();

test.skipIf(problem !== undefined)(
  `a sample of the quick scenarios match their recordings${problem === undefined ? "" : ` (${problem})`}`,
  { timeout: 900_000 },
  async () => {
    const report: string[] = [];
    const code = await compareWorkloads(["--replay", "--quick", "--every=8"], (line) => {
      report.push(line);
      // The log shows the counts and the time even if the test passes.
      process.stdout.write(`${line}\n`);
    });
    expect(code, report.join("\n")).toBe(0);
  },
);
