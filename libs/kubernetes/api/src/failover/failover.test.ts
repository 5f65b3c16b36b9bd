// Proves that the quorums of a lease and of a fence always share a witness, who the witnesses are, and which pods can be fenced.
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { Node, PersistentVolumeSpec, Pod, PodSpec } from "../gen/core-v1.ts";
import type { CSIDriver } from "../gen/storage-v1.ts";
import { podNetworkReadyReason } from "../pod-network.ts";
import { fenceAnnotations, fenceConsentOf, fenceLeaseOf, fenceOf, proposedWitnessesOf } from "./fence-annotations.ts";
import { claimsToFence, fenceObstacle } from "./fence-obstacle.ts";
import { canRenewFenceLease, chooseFenceWitnesses, hasFenceConsent } from "./fence-quorum.ts";

function annotated(name: string, values: Partial<Record<keyof typeof fenceAnnotations, unknown>>): Node {
  const entries = Object.entries(values).map(([key, value]) => [
    fenceAnnotations[key as keyof typeof values],
    JSON.stringify(value),
  ]);
  return { metadata: { name, annotations: Object.fromEntries(entries) as Record<string, string> } };
}

describe("quorums", () => {
  function isConsented(count: number, consentOf: (index: number) => string | undefined): boolean {
    const node = annotated("lost", { lease: { pods: [], witnesses: numbered(count) }, fence: revoking });
    return hasFenceConsent(node, (name) => annotated(name, { consents: { lost: consentOf(Number(name)) } }));
  }
  const revoking = { id: "7", phase: "revoking" };
  const numbered = (length: number) => Array.from({ length }, (_, i) => ({ name: String(i), address: "10.0.0.1" }));

  test.for([1, 2, 3, 4, 5])("of %i witnesses, those who renew and those who consent share one", (count) => {
    const subsets = Array.from({ length: 2 ** count }, (_, bits) => bits);
    const has = (bits: number, index: number): boolean => (bits & (1 << index)) !== 0;
    const renewing = subsets.filter((bits) => canRenewFenceLease(numbered(count), ({ name }) => has(bits, +name)));
    const consenting = subsets.filter((bits) => isConsented(count, (index) => (has(bits, index) ? "7" : undefined)));
    expect(renewing.length + consenting.length).toBe(subsets.length);
    expect(renewing.filter((one) => consenting.some((other) => (one & other) === 0))).toEqual([]);
  });

  test("a consent to an earlier fence does not count, and a node without witnesses is never fenced", () => {
    expect(isConsented(2, () => "7")).toBe(true);
    expect(isConsented(2, () => "6")).toBe(false);
    expect(isConsented(0, () => "7")).toBe(false);
  });

  test("a lease of an earlier boot does not let the node be fenced", () => {
    const node = annotated("lost", { lease: { pods: [], witnesses: numbered(1), bootId: "first" }, fence: revoking });
    const witness = () => annotated("0", { consents: { lost: "7" } });
    const booted = (bootID: string) => ({ ...node, status: { nodeInfo: { bootID } } }) as Node;
    expect(["first", "second"].map((bootID) => hasFenceConsent(booted(bootID), witness))).toEqual([true, false]);
  });

  test("any other text in the annotations reads as absent", async () => {
    const texts = fc.oneof(fc.string(), fc.json(), fc.constant('{"pods":[{"uid":"a","ips":["}"]}],"witnesses":[]}'));
    const property = fc.property(texts, (text) => {
      const annotations = Object.fromEntries(Object.values(fenceAnnotations).map((name) => [name, text]));
      const node = { metadata: { annotations } };
      expect(fenceLeaseOf(node) ?? fenceOf(node) ?? fenceConsentOf(node, "constructor")).toBeUndefined();
      expect(proposedWitnessesOf(node)).toEqual([]);
    });
    await fc.assert(property, { seed: 1 });
  });
});

describe("witnesses", () => {
  function node(name: string, { zone = "a", ready = "True", network = podNetworkReadyReason } = {}): Node {
    const role = name.startsWith("cp") ? { "node-role.kubernetes.io/control-plane": "" } : {};
    const conditions = [
      { type: "Ready", status: ready },
      { type: "NetworkUnavailable", status: "False", reason: network },
    ];
    return {
      metadata: { name, labels: { ...role, "topology.kubernetes.io/zone": zone } },
      status: { conditions, addresses: [{ type: "InternalIP", address: "10.0.0.1" }] },
    };
  }
  const chosen = (own: Node, ...others: Node[]) => chooseFenceWitnesses(own, [own, ...others]).map(({ name }) => name);

  test("are the other workers, or else the other control planes", () => {
    expect(chosen(node("w1"), node("cp1"), node("w2"))).toEqual(["w2"]);
    expect(chosen(node("w1"), node("cp1"), node("cp2"))).toEqual(["cp1", "cp2"]);
    expect(chosen(node("cp1"))).toEqual([]);
  });

  test("are ready, and run Keelson's pod network", () => {
    const unfit = [node("w2", { ready: "Unknown" }), node("w3", { network: "CalicoIsUp" })];
    expect(chosen(node("w1"), node("cp1"), ...unfit)).toEqual(["cp1"]);
  });

  test("are at most five, from other zones first", () => {
    const near = Array.from({ length: 20 }, (_, i) => node(`a${i}`));
    const names = chosen(node("w1"), ...near, node("b1", { zone: "b" }), node("b2", { zone: "b" }));
    expect(names.map((name) => name[0]).join("")).toBe("aaabb");
  });
});

describe("obstacles", () => {
  function pod(spec: Partial<PodSpec>, readOnly = false): Pod {
    const containers = [{ name: "main", volumeMounts: [{ name: "data", mountPath: "/data", readOnly }] }];
    return { metadata: { name: "db-0" }, spec: { containers, ...spec } };
  }
  const claiming = { volumes: [{ name: "data", persistentVolumeClaim: { claimName: "claim" } }] };
  const storage = (spec: PersistentVolumeSpec, driver?: CSIDriver) =>
    new Map([["claim", { volume: { metadata: {}, spec }, driver }]]);
  const disk = { accessModes: ["ReadWriteOnce"], csi: { driver: "disks", volumeHandle: "1" } };
  const revoking = { metadata: { annotations: { "keelson.dev/detach-revokes-access": "true" } }, spec: {} };
  const nfs = { server: "files", path: "/" };

  test.for<[Partial<PodSpec>, RegExp]>([
    [{ hostNetwork: true }, /host's network/],
    [{ initContainers: [{ name: "init", securityContext: { privileged: true } }] }, /init is privileged/],
    [{ resourceClaims: [{ name: "nic" }] }, /claims devices/],
    [{ volumes: [{ name: "data", hostPath: { path: "/mnt" } }] }, /data is a writable path/],
    [{ volumes: [{ name: "data", nfs }] }, /mounted by the host/],
    [{ volumes: [{ name: "data", csi: { driver: "files" } }] }, /mounted by the host/],
  ])("a pod with %j does not fail over", ([spec, reason]) => {
    expect(fenceObstacle(pod(spec), new Map())).toMatch(reason);
  });

  test("a written volume must be one that detaching takes away from the node", () => {
    const obstacle = (...what: Parameters<typeof storage>) => fenceObstacle(pod(claiming), storage(...what));
    expect(obstacle(disk, revoking)).toBeUndefined();
    expect(obstacle(disk)).toMatch(/CSIDriver disks lacks the annotation/);
    expect(obstacle(disk, { ...revoking, spec: { attachRequired: false } })).toMatch(/mounted by the host/);
    expect(obstacle({ ...disk, accessModes: ["ReadWriteMany"] }, revoking)).toMatch(/several nodes/);
    expect(obstacle({ nfs })).toMatch(/mounted by the host/);
  });

  test("a volume that is only read is no obstacle, unless it ties the pod to its node", () => {
    expect(fenceObstacle(pod(claiming, true), storage({ nfs }))).toBeUndefined();
    expect(fenceObstacle(pod(claiming, true), storage({ local: { path: "/data" } }))).toMatch(/own disk/);
  });

  test("an ephemeral volume's claim is named after the pod", () => {
    expect(claimsToFence(pod({ volumes: [{ name: "data", ephemeral: {} }] }))).toEqual(["db-0-data"]);
  });
});
