// Proves that the plan of each public story has the story's grade and names its object.
import { planChange } from "@keelson/plan";
import { changeOf, node, startMemoryCluster, storageClass } from "@keelson/plan/testing";
import { expect, test } from "vitest";
import { storageStories } from "./storage.ts";
import { trafficStories } from "./traffic.ts";
import { workloadStories } from "./workloads.ts";

const stories = [...storageStories, ...trafficStories, ...workloadStories];

test.each(stories)("$summary", async ({ cluster: objects, change, grade, objects: named }) => {
  const cluster = await startMemoryCluster([node("a", "east"), node("b", "west"), storageClass("disk"), ...objects]);
  // Many of these came with a new version of a chart, of which a plan assumes the most. No story may hide behind that.
  const report = await planChange(changeOf({ ...change, isVersionOnly: true }, objects), {
    send: cluster.send,
    clock: cluster.clock,
    runs: 1,
  });
  const worst = report.consequences
    .filter((one) => one.grade === report.grade)
    .map(({ object, message }) => ({ name: `${object?.kind.toLowerCase()}/${object?.name}`, message }));
  expect(
    { grade: report.grade, isNamed: worst.some(({ name }) => named.includes(name)) },
    JSON.stringify(worst),
  ).toEqual({ grade, isNamed: true });
});
