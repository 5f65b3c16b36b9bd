// Proves that Keelson behaves as upstream did when the scenarios were recorded. The slow ones run in the nightly tier.
import { expect, test } from "vitest";
import { whyNoMachine } from "../../e2e/offline-machine.ts";
import { compareWorkloads } from "./compare.ts";

const problem = whyNoMachine();

test.skipIf(problem !== undefined)(
  `the quick scenarios match their recordings${problem === undefined ? "" : ` (${problem})`}`,
  { timeout: 900_000 },
  async () => {
    // It prints its report, so that a scenario that needed a second attempt shows in the log.
    expect(await compareWorkloads(["--replay", "--quick"])).toBe(0);
  },
);
