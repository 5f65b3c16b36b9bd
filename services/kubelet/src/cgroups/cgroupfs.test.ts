// Tests that a pod's cgroups hold its limits for as long as it runs, with cgroup v1 and v2.
import type { Pod } from "@keelson/api";
import { text, utf8 } from "@keelson/base";
import { createMemoryMachine } from "@keelson/sim";
import { expect, test } from "vitest";
import { makeDirectories } from "../volumes/directories.ts";
import { Cgroupfs } from "./cgroupfs.ts";

const pod: Pod = {
  metadata: { uid: "u-1" },
  spec: { containers: [{ name: "c", resources: { requests: { cpu: "1" }, limits: { cpu: "2", memory: "1Gi" } } }] },
};
const mount = "/sys/fs/cgroup";
const logger = { log: () => undefined, with: () => logger };

async function setUp(trees: readonly string[]) {
  const { files } = createMemoryMachine();
  for (const tree of trees)
    for (const name of ["burstable/pod", "besteffort/podgone-"])
      await makeDirectories(files, `${mount}${tree}/node/kubepods/${name}u-1`);
  const groups = new Cgroupfs({ files, logger, cgroupRoot: "/node", pods: () => [pod] });
  const read = async (path: string) => text(await files.read(`${mount}${path}`));
  return { files, groups, read };
}

test("version 1: a tree for each controller", async () => {
  const { files, groups, read } = await setUp(["/cpu", "/memory", "/pids"]);
  await groups.set(pod);
  expect(await read("/cpu/node/kubepods/burstable/podu-1/cpu.cfs_quota_us")).toBe("200000");
  expect(await read("/memory/node/kubepods/burstable/podu-1/memory.limit_in_bytes")).toBe("1073741824");
  expect(await read("/cpu/node/kubepods/burstable/cpu.shares")).toBe("1024");
  expect(await read("/cpu/node/kubepods/besteffort/cpu.shares")).toBe("2");
  await groups.liftLimits(pod);
  expect(await read("/cpu/node/kubepods/burstable/podu-1/cpu.cfs_quota_us")).toBe("-1");
  await groups.remove("u-1");
  for (const tree of ["cpu", "memory", "pids"])
    expect(await files.look(`${mount}/${tree}/node/kubepods/burstable/podu-1`)).toBeUndefined();
});

test("version 2: one tree; groups of pods that nobody knows go", async () => {
  const { files, groups, read } = await setUp([""]);
  await files.write(`${mount}/cgroup.controllers`, utf8("cpu memory pids"), 0o444);
  await groups.set(pod);
  expect(await read("/node/kubepods/burstable/podu-1/cpu.max")).toBe("200000 100000");
  await groups.removeUnknown((uid) => uid === "u-1");
  expect(await files.list(`${mount}/node/kubepods/besteffort`)).toEqual(["cpu.max", "cpu.weight", "memory.max"]);
  expect(await files.look(`${mount}/node/kubepods/burstable/podu-1`)).toBeDefined();
});
