// The situations in which the simulator interrupts a command at every step. Each starts from three control planes, a
// worker and a backup, and says what must be true once the command has been typed often enough.
import type { Command, Operator } from "./operator.ts";
import type { World } from "./world.ts";

export type Scenario = {
  /** Machines that are powered off first. */
  readonly off?: readonly string[];
  /** What else happens first. */
  readonly before?: (operator: Operator, world: World) => Promise<unknown>;
  readonly on: string;
  readonly command: Command;
  /** Names of the store's members afterwards; or the error code, and then nothing may change. */
  readonly expect: readonly string[] | `machine.${string}`;
};

const controlPlanes = ["cp-1", "cp-2", "cp-3"];
const asControlPlane = { kind: "join", role: "control-plane" } as const;
const asStoreOnly = { kind: "join", role: "store" } as const;
const asStandby = { ...asControlPlane, isStandby: true } as const;

/** Joins standbys, and then powers machines off. */
function withStandbys(standbys: readonly string[], off: readonly string[] = []): NonNullable<Scenario["before"]> {
  return async (operator, world) => {
    for (const name of standbys) await operator.type(world.machine(name), asStandby);
    for (const name of off) operator.powerOff(world.machine(name));
  };
}

/** Leaves two control planes, and `new-1` as a store-only machine. */
async function twoAndThird(operator: Operator, world: World): Promise<void> {
  await operator.type(world.machine("cp-3"), { kind: "reset" });
  await operator.type(world.machine("new-1"), asStoreOnly);
  operator.takeBackup();
}

export const scenarios: Readonly<Record<string, Scenario>> = {
  "a worker joins": { on: "new-1", command: { kind: "join", role: "worker" }, expect: controlPlanes },
  "a control plane joins": { on: "new-1", command: asControlPlane, expect: [...controlPlanes, "new-1"] },
  "a second control plane joins": {
    before: async (operator, world) => {
      for (const name of ["cp-3", "cp-2"]) await operator.type(world.machine(name), { kind: "reset" });
    },
    on: "cp-2",
    command: asControlPlane,
    expect: ["cp-1", "cp-2"],
  },
  "a lost control plane is replaced": {
    off: ["cp-1"],
    on: "new-1",
    command: { ...asControlPlane, as: "cp-1" },
    expect: controlPlanes,
  },
  "a control plane joins under the name of a running one": {
    on: "new-1",
    command: { ...asControlPlane, as: "cp-1" },
    expect: "machine.name-taken",
  },
  "a worker joins under the name of a Ready node": {
    on: "new-1",
    command: { kind: "join", role: "worker", as: "worker-1" },
    expect: "machine.name-taken",
  },
  "a fourth control plane joins while one is down": {
    off: ["cp-1"],
    on: "new-1",
    command: asControlPlane,
    expect: "machine.no-majority",
  },
  "a lost control plane is removed": {
    off: ["cp-1"],
    on: "cp-2",
    command: { kind: "leave", name: "cp-1" },
    expect: ["cp-2", "cp-3"],
  },
  "a store-only machine joins two control planes": {
    before: (operator, world) => operator.type(world.machine("cp-3"), { kind: "reset" }),
    on: "new-1",
    command: asStoreOnly,
    expect: ["cp-1", "cp-2", "new-1"],
  },
  "a store-only machine joins under the name of a Node": {
    on: "new-1",
    command: { ...asStoreOnly, as: "worker-1" },
    expect: "machine.name-taken",
  },
  "a store-only machine is reset": {
    before: twoAndThird,
    on: "new-1",
    command: { kind: "reset" },
    expect: ["cp-1", "cp-2"],
  },
  "the last control plane leaves a store-only machine": {
    before: async (operator, world) => {
      await twoAndThird(operator, world);
      await operator.type(world.machine("cp-2"), { kind: "reset" });
    },
    on: "cp-1",
    command: { kind: "leave" },
    expect: "machine.no-majority",
  },
  "a backup is restored on a store-only machine": {
    before: twoAndThird,
    on: "new-1",
    command: { kind: "restore" },
    expect: "machine.not-control-plane",
  },
  "a backup is restored while a control plane and the store-only machine are off": {
    before: async (operator, world) => {
      await twoAndThird(operator, world);
      for (const name of ["cp-1", "new-1"]) operator.powerOff(world.machine(name));
    },
    off: ["cp-3"],
    on: "cp-2",
    command: { kind: "restore" },
    expect: ["cp-2"],
  },
  "a mistyped machine is removed": { on: "cp-2", command: { kind: "leave", name: "cp-9" }, expect: "machine.unknown" },
  "a control plane leaves": { on: "cp-3", command: { kind: "leave" }, expect: ["cp-1", "cp-2"] },
  "a control plane is reset": { on: "cp-3", command: { kind: "reset" }, expect: ["cp-1", "cp-2"] },
  "a worker is reset": { on: "worker-1", command: { kind: "reset" }, expect: controlPlanes },
  "a control plane is reset while another is down": {
    off: ["cp-1"],
    on: "cp-3",
    command: { kind: "reset" },
    expect: "machine.no-majority",
  },
  "a control plane is reset after it was replaced": {
    off: ["cp-1"],
    before: async (operator, world) => {
      await operator.type(world.machine("new-1"), { ...asControlPlane, as: "cp-1" });
      world.boot(world.machine("cp-1"));
    },
    on: "cp-1",
    command: { kind: "reset" },
    expect: controlPlanes,
  },
  "a control plane is upgraded": { on: "cp-2", command: { kind: "upgrade" }, expect: controlPlanes },
  "a control plane is upgraded while another is down": {
    off: ["cp-1"],
    on: "cp-2",
    command: { kind: "upgrade" },
    expect: "machine.not-now",
  },
  "a control plane is reconfigured": { on: "cp-2", command: { kind: "reconfigure" }, expect: controlPlanes },
  "a backup is restored on a control plane": {
    off: ["cp-1", "cp-3"],
    on: "cp-2",
    command: { kind: "restore" },
    expect: ["cp-2"],
  },
  "a backup is restored on a new machine": {
    off: controlPlanes,
    on: "new-1",
    command: { kind: "restore" },
    expect: ["new-1"],
  },
  "a backup is restored for the second time": {
    off: controlPlanes,
    before: async (operator, world) => {
      await operator.type(world.machine("new-1"), { kind: "restore" });
      await world.sleep(2_000);
      operator.powerOff(world.machine("new-1"));
    },
    on: "new-2",
    command: { kind: "restore" },
    expect: ["new-2"],
  },
  "a backup is restored while the cluster runs": {
    on: "new-1",
    command: { kind: "restore" },
    expect: "machine.not-alone",
  },
  "the last control plane goes on alone": {
    off: ["cp-1", "cp-3"],
    on: "cp-2",
    command: { kind: "force-new-cluster" },
    expect: ["cp-2"],
  },
  "a control plane goes on alone while another runs": {
    off: ["cp-1"],
    on: "cp-2",
    command: { kind: "force-new-cluster" },
    expect: "machine.not-alone",
  },
};

/** They are apart from the others, so that recorded seeds keep picking the same scenario. */
export const standbyScenarios: Readonly<Record<string, Scenario>> = {
  "a standby joins": { on: "new-1", command: asStandby, expect: [...controlPlanes, "new-1"] },
  "a standby joins under the name of a lost control plane": {
    off: ["cp-1"],
    on: "new-1",
    command: { ...asStandby, as: "cp-1" },
    expect: "machine.no-majority",
  },
  "a control plane joins while the standby is down": {
    before: withStandbys(["new-1"], ["new-1"]),
    on: "new-2",
    command: asControlPlane,
    expect: [...controlPlanes, "new-1", "new-2"],
  },
  "a lost standby is replaced": {
    before: withStandbys(["new-1"], ["new-1"]),
    on: "new-2",
    command: { ...asStandby, as: "new-1" },
    expect: [...controlPlanes, "new-1"],
  },
  "a standby is reset": {
    before: withStandbys(["new-1"]),
    on: "new-1",
    command: { kind: "reset" },
    expect: controlPlanes,
  },
  "one of two standbys takes over": {
    before: withStandbys(["new-1", "new-2"], controlPlanes),
    on: "new-1",
    command: { kind: "takeover" },
    expect: ["new-1"],
  },
  "a standby takes over while a control plane runs": {
    before: withStandbys(["new-1"], ["cp-1", "cp-2"]),
    on: "new-1",
    command: { kind: "takeover" },
    expect: "machine.not-alone",
  },
  "a new cluster is forced on a standby": {
    before: withStandbys(["new-1"], controlPlanes),
    on: "new-1",
    command: { kind: "force-new-cluster" },
    expect: "machine.not-control-plane",
  },
  "a control plane takes over": { on: "cp-1", command: { kind: "takeover" }, expect: "machine.not-standby" },
};
