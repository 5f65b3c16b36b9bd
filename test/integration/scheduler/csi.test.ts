// Tests that attach limits and reported storage capacity keep pods off nodes, and that pods go on when those change.
import { type PersistentVolumeClaim, type Pod, resources } from "@keelson/api";
import { expect, test } from "vitest";
import { startTestScheduler, testNode, testPod } from "./test-scheduler.ts";

const driver = "disks.example.com";
const withClaim = (name: string, claimName = name): Pod =>
  testPod(name, { volumes: [{ name: "data", persistentVolumeClaim: { claimName } }] });
const claim = (name: string, spec: object): PersistentVolumeClaim => ({
  metadata: { name, namespace: "default", annotations: { "pv.kubernetes.io/bind-completed": "yes" } },
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "10Gi" } }, ...spec },
});

test("a node takes as many volumes as its driver allows, counting those that are still attached", async () => {
  const { api, clock, create, events, placements, stop } = await startTestScheduler();
  await create(resources.nodes, testNode("n1"));
  const drivers = [{ name: driver, nodeID: "n1", allocatable: { count: 1 } }];
  await create(resources.csinodes, { metadata: { name: "n1" }, spec: { drivers } });
  for (const name of ["a", "b"]) {
    await create(resources.persistentvolumes, { metadata: { name }, spec: { csi: { driver, volumeHandle: name } } });
    await create(resources.persistentvolumeclaims, claim(name, { volumeName: name }));
  }
  await create(resources.pods, withClaim("a"), withClaim("also-a", "a"), withClaim("b"));
  expect(await placements()).toEqual({ a: "n1", "also-a": "n1", b: "" });
  expect(events.join()).toContain("1 node(s) exceed max volume count");
  const spec = { attacher: driver, nodeName: "n1", source: { persistentVolumeName: "a" } };
  await create(resources.volumeattachments, { metadata: { name: "a" }, spec });
  for (const name of ["a", "also-a"]) await api.delete(resources.pods, `default/${name}`, { gracePeriodSeconds: 0 });
  await clock.advance(15_000);
  expect(await placements()).toEqual({ b: "" });
  await api.delete(resources.volumeattachments, "a");
  await clock.advance(15_000);
  expect(await placements()).toEqual({ b: "n1" });
  await stop();
});

test("a volume is provisioned only where the driver reports room for it", async () => {
  const { create, events, list, stop } = await startTestScheduler();
  await create(resources.nodes, testNode("n1", { zone: "a" }), testNode("n2", { zone: "b" }));
  await create(resources.csidrivers, { metadata: { name: driver }, spec: { storageCapacity: true } });
  const storageClass = { metadata: { name: "fast" }, provisioner: driver, volumeBindingMode: "WaitForFirstConsumer" };
  await create(resources.storageclasses, storageClass);
  const capacity = (zone: string, maximumVolumeSize: string) => ({
    metadata: { name: zone, namespace: "default" },
    storageClassName: "fast",
    nodeTopology: { matchLabels: { zone } },
    capacity: "1Ti",
    maximumVolumeSize,
  });
  await create(resources.csistoragecapacities, capacity("a", "9Gi"));
  await create(resources.persistentvolumeclaims, claim("data", { storageClassName: "fast" }));
  await create(resources.pods, withClaim("data"));
  expect(events.join()).toContain("2 node(s) did not have enough free storage");
  await create(resources.csistoragecapacities, capacity("b", "10Gi"));
  const [selected] = await list(resources.persistentvolumeclaims);
  expect(selected?.metadata.annotations?.["volume.kubernetes.io/selected-node"]).toBe("n2");
  await stop();
});

test("a driver can keep pods off nodes that do not have it yet", async () => {
  const { clock, create, placements, stop } = await startTestScheduler();
  await create(resources.nodes, testNode("n1"));
  await create(resources.csidrivers, { metadata: { name: driver }, spec: { preventPodSchedulingIfMissing: true } });
  await create(resources.persistentvolumes, { metadata: { name: "a" }, spec: { csi: { driver, volumeHandle: "a" } } });
  await create(resources.persistentvolumeclaims, claim("a", { volumeName: "a" }));
  await create(resources.pods, withClaim("a"));
  expect(await placements()).toEqual({ a: "" });
  await create(resources.csinodes, { metadata: { name: "n1" }, spec: { drivers: [{ name: driver, nodeID: "n1" }] } });
  await clock.advance(15_000);
  expect(await placements()).toEqual({ a: "n1" });
  await stop();
});
