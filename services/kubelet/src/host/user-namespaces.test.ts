// Tests that pods with `hostUsers: false` get host IDs of their own, and do not run without them.
import { utf8 } from "@keelson/base";
import { createMemoryMachine, silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { createSettableClock } from "../../test/settable-clock.ts";
import { WorkerNode } from "../../test/worker-node.ts";
import { makeDirectories } from "../volumes/directories.ts";
import { UserNamespaces } from "./user-namespaces.ts";

async function hostWith(subuid: string, subgid = subuid) {
  const { files } = createMemoryMachine();
  await makeDirectories(files, "/etc");
  await files.write("/etc/subuid", utf8(subuid), 0o644);
  await files.write("/etc/subgid", utf8(subgid), 0o644);
  const firstIds = async (...uids: readonly string[]): Promise<readonly number[]> => {
    const restarted = new UserNamespaces(files, "/var/kubelet");
    return (await Promise.all(uids.map((uid) => restarted.hostIds(uid)))).map(({ first }) => first);
  };
  return { files, firstIds };
}

function nodeWith(userNamespaceHandlers: readonly string[]): Promise<WorkerNode> {
  const spec = { hostUsers: false, containers: [{ name: "main", image: "web:1" }] };
  const node = new WorkerNode(spec, { clock: createSettableClock(), telemetry: silentTelemetry });
  node.userNamespaceHandlers = userNamespaceHandlers;
  return node.start();
}

test("ranges differ, survive a restart, and are reused after their pod is gone", async () => {
  const { files, firstIds } = await hostWith("ann:100000:65536\n");
  expect(await firstIds("a", "b")).toEqual([65_536, 131_072]);
  expect(await firstIds("c", "b")).toEqual([196_608, 131_072]);
  await files.remove("/var/kubelet/pods/a");
  expect(await firstIds("d")).toEqual([65_536]);
});

test.each(["", "{", '{"uidMappings":[{"hostId":0,"length":65536}]}'])("the record %j is replaced", async (record) => {
  const { files, firstIds } = await hostWith("");
  await firstIds("a");
  await files.write("/var/kubelet/pods/a/userns", utf8(record), 0o600);
  expect(await firstIds("a")).toEqual([65_536]);
});

test("the user kubelet's subordinate IDs are the pool", async () => {
  const { firstIds } = await hostWith("ann:100000:65536\r\nkubelet:655360:131072\r\n");
  expect(await firstIds("a", "b")).toEqual([655_360, 720_896]);
  await expect(firstIds("c")).rejects.toThrow("no host IDs are left");
});

test.each([
  ["kubelet:0:131072", "kubelet:0:131072", "multiples of 65536"],
  ["kubelet:100000:65536", "kubelet:100000:65536", "multiples of 65536"],
  ["kubelet:x", "kubelet:x", "multiples of 65536"],
  ["kubelet:65536:65536", "", "the same in /etc/subgid"],
])("%j and %j are rejected", async (subuid, subgid, message) => {
  await expect((await hostWith(subuid, subgid)).firstIds("a")).rejects.toThrow(message);
});

test("the sandbox, the container and its mounts have the pod's mapping", async () => {
  const { configs, sandboxConfigs } = await nodeWith([""]);
  const mappings = [{ hostId: 131_072, containerId: 0, length: 65_536 }];
  for (const config of [sandboxConfigs[0], configs[0]])
    expect(config?.linux?.securityContext?.namespaceOptions?.usernsOptions).toEqual({
      mode: 0,
      uids: mappings,
      gids: mappings,
    });
  expect(configs[0]?.mounts).toMatchObject([{ uidMappings: mappings, gidMappings: mappings }]);
});

test("the pod does not start unless its own handler has user namespaces", async () => {
  const { history, pod } = await nodeWith(["other"]);
  expect(history).toEqual([]);
  expect(pod.status?.containerStatuses?.[0]?.state?.waiting?.message).toMatch(
    /^spec.hostUsers: false is not supported by this node: its container runtime does not report/,
  );
});

test("idsPerPod sets the length of new ranges, which avoid those of the old length", async () => {
  const { files, firstIds } = await hostWith("");
  await firstIds("a", "b");
  const longer = new UserNamespaces(files, "/var/kubelet", 131_072);
  expect([await longer.hostIds("c"), await longer.hostIds("a")]).toEqual([
    { first: 262_144, count: 131_072 },
    { first: 65_536, count: 65_536 },
  ]);
});
