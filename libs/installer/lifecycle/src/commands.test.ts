// Proves that the commands act on what the store says now, and not on what the machine knew earlier.
import { expect, test } from "vitest";
import { leave, reconfigure, reset, restore, upgrade } from "./commands.ts";
import { firstGeneration } from "./generation.ts";
import type { Step } from "./plan.ts";
import type { LifecyclePorts, LockAttempt } from "./ports.ts";
import type { MachineSettings } from "./settings.ts";

type Cluster = { readonly lock: "held" | "lost" | "no-quorum"; readonly up: string };

const settings = { role: "control-plane", cluster: { storeToken: "t" } } as MachineSettings;

/** The cluster goes from `before` to `after` at the first step. This machine has the member `a`. */
function portsOf(before: Cluster, after: Cluster, performed: Step[]): LifecyclePorts {
  const now = (): Cluster => (performed.length === 0 ? before : after);
  const lock: LockAttempt = { kind: "acquired", check: async () => now().lock, release: async () => undefined };
  const ports: Partial<LifecyclePorts> = {
    machine: async () => ({
      settings,
      isRunning: true,
      memberId: "a",
      otherControlPlanes: [],
      newestGeneration: firstGeneration,
    }),
    preflight: async () => undefined,
    tryLock: async () => (now().lock === "no-quorum" ? { kind: "no-quorum" } : lock),
    members: async () =>
      ["a", "b", "c"].map((id) => ({ id, name: id, address: id, isLearner: false, isUp: now().up.includes(id) })),
    perform: async (step) => void performed.push(step),
  };
  return ports as LifecyclePorts;
}

test.each<[string, Cluster, Cluster, string]>([
  ["its lock has expired", { lock: "held", up: "abc" }, { lock: "lost", up: "abc" }, "lost its lock"],
  ["another member has failed", { lock: "held", up: "abc" }, { lock: "held", up: "ab" }, "c is down"],
  ["the quorum has returned and needs it", { lock: "no-quorum", up: "a" }, { lock: "held", up: "ab" }, "c is down"],
])("reconfigure goes back without a restart if %s", async (_, before, after, reason) => {
  const performed: Step[] = [];
  const command = reconfigure(portsOf(before, after, performed), (old) => ({ ...old, apiPort: 1 }));
  await expect(command).rejects.toThrow(reason);
  expect(performed).not.toContainEqual({ kind: "restart" });
  expect(performed.at(-1)).toEqual({ kind: "save-settings", settings });
});

const refuse = (): Promise<void> => Promise.reject(new Error("not confirmed"));

/** A control plane whose service is stopped. The machines within reach tell of a restore of `restoredCluster`. */
function stoppedPorts(restoredCluster: string, performed: Step[]): LifecyclePorts {
  const down: Cluster = { lock: "no-quorum", up: "" };
  const ports = portsOf(down, down, performed);
  return {
    ...ports,
    machine: async () => ({ ...(await ports.machine()), isRunning: false }),
    survey: async () => ({
      runningControlPlanes: [],
      generations: [{ number: 7, token: "u", cluster: restoredCluster }],
    }),
    say: () => undefined,
  };
}

test.each<[string, (ports: LifecyclePorts) => Promise<void>]>([
  ["upgrade", (ports) => upgrade(ports)],
  ["reconfigure", (ports) => reconfigure(ports, (old) => ({ ...old, apiPort: 1 }))],
  ["the removal of another machine", (ports) => leave(ports, "b")],
])("%s is rejected on a stopped control plane from before a restore", async (_, command) => {
  const performed: Step[] = [];
  await expect(command(stoppedPorts("t", performed))).rejects.toMatchObject({ code: "machine.superseded" });
  expect(performed).toEqual([]);
});

test("a stopped control plane from before a restore is reset without --force, once its writes are saved", async () => {
  const performed: Step[] = [];
  await expect(reset(stoppedPorts("t", performed), false, refuse)).rejects.toThrow("not confirmed");
  expect(performed).toEqual([]);
  await reset(stoppedPorts("t", performed), false, async (of) => expect(of).toBe("lost-writes"));
  expect(performed.at(-1)).toEqual({ kind: "wipe" });
});

test("the restore of another cluster with the same CA does not allow a reset", async () => {
  const performed: Step[] = [];
  await expect(reset(stoppedPorts("other", performed), false, refuse)).rejects.toMatchObject({
    code: "machine.no-majority",
  });
  expect(performed).toEqual([]);
});

/** Repeats the takeover on the machine `a`, which remembers an API server at `b`. */
async function takeOverAgain(members: readonly string[], performed: Step[]): Promise<void> {
  const ports: Partial<LifecyclePorts> = {
    machine: async () => ({
      settings: { ...settings, address: "a", hasTakenOver: true },
      isRunning: true,
      memberId: "a",
      otherControlPlanes: ["b"],
      newestGeneration: firstGeneration,
    }),
    members: async () => members.map((id) => ({ id, name: id, address: id, isLearner: false, isUp: id === "a" })),
    survey: async () => ({ runningControlPlanes: [], generations: [] }),
    wallMs: () => 0,
    newToken: () => "next",
    say: () => undefined,
    perform: async (step) => void performed.push(step),
  };
  await restore(ports as LifecyclePorts, { kind: "own-data", isTakeover: true });
}

test("a repeated takeover finishes while the API still lists a former control plane", async () => {
  const performed: Step[] = [];
  await takeOverAgain(["a"], performed);
  expect(performed.map(({ kind }) => kind)).toEqual(["start", "await-api", "notify-nodes", "publish-join-objects"]);
});

test.each([
  ["another control plane has joined", ["a", "b"]],
  ["the store cannot tell whether one has", []],
])("a repeated takeover is rejected if %s", async (_, members) => {
  const performed: Step[] = [];
  await expect(takeOverAgain(members, performed)).rejects.toMatchObject({ code: "machine.not-standby" });
  expect(performed).toEqual([]);
});

test("even a forced reset asks first if no other control plane answers", async () => {
  const performed: Step[] = [];
  await expect(reset(stoppedPorts("other", performed), true, refuse)).rejects.toThrow("not confirmed");
  expect(performed).toEqual([]);
});
