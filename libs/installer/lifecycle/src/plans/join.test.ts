// Proves that `keelson join` renews the certificate of a worker that has joined before, and changes nothing else.
import { expect, test } from "vitest";
import { firstGeneration } from "../generation.ts";
import type { MachineSettings } from "../settings.ts";
import { type JoinFacts, planJoin } from "./join.ts";

const worker = { name: "w", role: "worker", address: "10.0.0.5", cluster: { storeToken: "t" } } as MachineSettings;
const settings = { ...worker, taints: ["a:NoSchedule"], apiServers: ["old:6443"] };
const expired: JoinFacts = {
  machine: {
    settings,
    needsCertificate: true,
    isRunning: true,
    memberId: undefined,
    otherControlPlanes: [],
    newestGeneration: firstGeneration,
  },
  wanted: { ...worker, taints: [], apiServers: ["new:6443"] },
  node: { address: worker.address, isReady: false, isControlPlane: false },
  store: { hasQuorum: false, members: [] },
  peerUrlOf: (address) => address,
};

test("the printed line renews an expired worker, which keeps its settings and is never rolled back", () => {
  const plan = planJoin(expired);
  const renewal = { kind: "write-credentials", settings: { ...settings, apiServers: ["new:6443", "old:6443"] } };
  expect(plan).toMatchObject({ steps: expect.arrayContaining([renewal]) });
  expect(plan).not.toHaveProperty("undo");
});

test("a flag that a renewal would ignore is rejected", () => {
  const wanted = { ...expired.wanted, taints: ["b:NoSchedule"] };
  expect(planJoin({ ...expired, wanted })).toMatchObject({ code: "machine.preflight" });
});

test("a renewal does not take the name from a replacement", () => {
  const node = { address: "10.0.0.6", isReady: true, isControlPlane: false };
  expect(planJoin({ ...expired, node })).toMatchObject({ code: "machine.name-taken" });
});
