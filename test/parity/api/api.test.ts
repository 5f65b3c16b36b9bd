// Proves that our API server answers every generated case as kube-apiserver did when it was recorded, apart from the
// listed differences, and that each listed difference still occurs.
import { expect, test } from "vitest";
import { countedOnly } from "./compare.ts";
import { loadFixtures } from "./fixtures.ts";
import { readRecording } from "./recording.ts";
import { Report } from "./report.ts";
import { runKind } from "./run-kind.ts";
import { startInProcess } from "./servers.ts";
import { compareKind, generate, sharedDifferences } from "./suite.ts";

const casesMin = 20_000;
const isWanted = (): boolean => true;

test("the recorded answers of kube-apiserver", { timeout: 600_000 }, async () => {
  const fixtures = loadFixtures();
  const report = new Report();
  for (const kind of generate(fixtures)) {
    const ours = await runKind(await startInProcess(), kind, { isUpstream: false, isWanted });
    compareKind(kind, { upstream: readRecording(kind.fixture.name), ours, isWanted, report });
  }
  expect(report.differences((aspect) => !countedOnly.has(aspect), 1)).toEqual([]);
  expect(report.stale([...fixtures.flatMap(({ differences = [] }) => differences), ...sharedDifferences])).toEqual([]);
  expect(report.count("cases")).toBeGreaterThan(casesMin);
});
