// Proves that the fields of /proc/PID/stat are found whatever the program is called.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { parseProcessStat } from "./process-stat.ts";

const afterName = "S 17 4711 4711 0 -1 4194304 81 0 0 0 120 30 7 2 20 0 1 0 98765 5652480 224\n";

test("a name with spaces, parentheses or line breaks does not shift the fields", async () => {
  const names = fc.string({ unit: fc.constantFrom("a", " ", "(", ")", "\n", "7"), maxLength: 15 });
  const expected = { state: "S", parentPid: 17, cpuMs: 1_500, childrenCpuMs: 90, startTicks: 98_765 };
  await fc.assert(
    fc.property(names, (name) => {
      expect(parseProcessStat(`4711 (${name}) ${afterName}`)).toEqual(expected);
    }),
    { seed: 1 },
  );
});

test("the empty text of a process that is gone has no parent", () => {
  expect(parseProcessStat("").parentPid).toBeNaN();
});
