// Tests the properties set on a pod's systemd slice, and that none remain after the pod ends.
import type { Pod } from "@keelson/api";
import { expect, test } from "vitest";
import { SystemdSlices } from "./systemd-slices.ts";

const pod: Pod = {
  metadata: { uid: "a-b" },
  spec: { containers: [{ name: "c", resources: { requests: { cpu: "500m" }, limits: { cpu: "1" } } }] },
};
const logger = { log: () => undefined, with: () => logger };

/** A fake systemd that tracks which slices have properties. */
function createSystemd() {
  const slices = new Map<string, readonly string[]>();
  const run = (_: string, [verb = "", ...words]: readonly string[]) => {
    const [name = "", ...properties] = words.filter((word) => !word.startsWith("--"));
    if (verb === "set-property") slices.set(name, properties);
    if (verb === "revert") for (const slice of [name, ...properties]) slices.delete(slice);
    const isListed = (slice: string): boolean => slice.startsWith("node-kubepods-") && slice.includes("pod", 14);
    const stdout = [...slices.keys()].filter(isListed).map((slice) => `${slice} loaded active active A pod\n`);
    return Promise.resolve({ code: 0, stdout: verb === "list-units" ? stdout.join("") : "", stderr: "" });
  };
  return { slices, programs: { run } };
}

test("a pod's slice has its limits and goes with it", async () => {
  const { slices, programs } = createSystemd();
  const groups = new SystemdSlices({ programs, logger, cgroupRoot: "/node", pods: () => [pod] });
  await groups.set(pod);
  const [own, burstable] = ["node-kubepods-burstable-poda_b.slice", "node-kubepods-burstable.slice"];
  expect(slices.get(own)).toEqual(["CPUWeight=20", "CPUQuota=100%", "MemoryMax=infinity"]);
  expect(slices.get(burstable)?.[0]).toBe("CPUWeight=20");
  await groups.removeUnknown((uid) => uid === "a-b");
  expect(slices.has(own)).toBe(true);
  await groups.remove("a-b");
  expect([...slices.keys()].sort()).toEqual(["node-kubepods-besteffort.slice", burstable]);
});
