// Proves that a report survives its encoding, and that the reader copes with whatever a node writes.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { decodeReport, encodeReport } from "./machine-report.ts";

const seeded = { seed: 1, numRuns: 300 };
const text = fc.string({ unit: "binary", maxLength: 20 });
const texts = fc.array(text, { maxLength: 20 });

test("decoding undoes encoding", async () => {
  const store = fc.record({ role: fc.constantFrom("leader", "learner", "down"), voters: texts });
  const role = fc.constantFrom("control-plane", "worker");
  const problems = fc.array(fc.record({ check: text, message: text, remedy: text }), { maxLength: 3 });
  const reports = fc.record({ role, address: text, version: text, notReady: texts, warnings: texts, problems, store });
  await fc.assert(
    fc.property(reports, (report) => {
      expect(decodeReport(encodeReport(report))).toEqual(report);
    }),
    seeded,
  );
});

test("any value in any field gives a well-formed report or none", async () => {
  const field = fc.constantFrom("format", "role", "address", "version", "notReady", "warnings", "problems", "store");
  const check = (name: string, value: unknown): void => {
    const report = decodeReport(
      JSON.stringify({ format: 1, role: "worker", address: "a", version: "v", [name]: value }),
    );
    if (report === undefined) return;
    const { address, version, notReady, warnings, problems = [], store } = report;
    expect(
      [address, version, ...notReady, ...warnings, ...problems.flatMap(Object.values), ...(store?.voters ?? [])].filter(
        (one) => typeof one !== "string",
      ),
    ).toEqual([]);
  };
  await fc.assert(fc.property(field, fc.jsonValue(), check), seeded);
});
