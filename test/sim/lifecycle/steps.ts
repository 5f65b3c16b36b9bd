// What each step of a plan does to the simulated world. The store guards its quorum as the real one does.
import { AppError, must } from "@keelson/base";
import { type MachineSettings, type Operation, type Step } from "@keelson/lifecycle";
import type { Process } from "./sim-ports.ts";
import {
  type Disk,
  emptyDisk,
  type Machine,
  noPeers,
  register,
  type Store,
  type StoredMember,
  type World,
} from "./world.ts";

/** Where a command runs. */
export type Site = {
  readonly world: World;
  readonly machine: Machine;
  /** The Nodes in the backup that is being restored. */
  readonly backup: Store["nodes"] | undefined;
};

/** False while the step has to wait. Throws AppError when it fails. */
export function attemptStep({ world, machine, backup }: Site, step: Step, process: Process): boolean {
  const { disk, agent } = machine;
  const write = (change: Partial<Disk>): true => ((machine.disk = { ...disk, ...change }), true);
  const store = agent?.state === "maintenance" ? disk.data?.store : world.liveAt(machine);
  const isServing = agent?.state === "running" || agent?.state === "maintenance";
  const isHealthy = (except: readonly string[] = []): boolean => agent?.isFailing !== true || except.length > 0;
  switch (step.kind) {
    case "save-settings":
    case "disable":
      return write({ settings: step.settings });
    case "checkpoint": {
      const { hasKeys, peers, newest, delivered } = disk;
      return write({ checkpoints: { ...disk.checkpoints, [step.name]: { hasKeys, peers, newest, delivered } } });
    }
    case "discard-checkpoint":
      return write({ checkpoints: without(disk.checkpoints, step.name) });
    case "roll-back":
      return write(rolledBack(disk, step.operation));
    case "write-credentials": {
      const known = step.settings.apiServers.map((server) => server.replace(/:\d+$/, ""));
      return write({
        hasKeys: true,
        peers: [...new Set([...disk.peers, ...known])].filter((one) => one !== machine.address),
      });
    }
    case "stage-store":
      return write({
        staged: stage(
          world,
          step.settings,
          step.from === "backup" ? must(backup, "a backup") : must(disk.data, "store data"),
        ),
      });
    case "discard-staged-store":
      return write({ staged: undefined });
    case "activate-staged-store": {
      const checkpoint = { ...must(disk.checkpoints[step.checkpoint], "a checkpoint"), data: disk.data };
      const checkpoints = { ...disk.checkpoints, [step.checkpoint]: checkpoint };
      return write({
        data: must(disk.staged, "a staged store"),
        staged: undefined,
        checkpoints,
        ...noPeers,
      });
    }
    // No simulated flag names a file.
    case "install-files":
    case "put-back-files":
      return true;
    case "discard-store":
      return write({ data: undefined });
    case "wipe":
      machine.disk = emptyDisk;
      return true;
    case "start":
    case "stop":
    case "restart":
      if (step.kind !== "start") machine.agent = undefined;
      if (step.kind !== "stop") world.startAgent(machine);
      if (step.kind !== "stop" && disk.settings !== undefined && machine.agent === undefined)
        throw new AppError("machine.service", "the service did not start");
      return true;
    case "select-release":
      return write({
        selection: {
          current: step.current,
          candidate: step.candidate && { release: step.candidate, watcher: process },
        },
      });
    case "save-rollback-point":
      return write({ rollbackPoint: step.point });
    // The rollout model then takes the machine down.
    case "reboot":
      return write({ rebootedFor: step.id });
    case "hold-steady":
      if (isServing && isHealthy(step.except)) return true;
      throw new AppError("machine.service", "a process exited soon after it was ready");
    case "await-processes":
      return isServing && store !== undefined && isHealthy(step.except);
    case "await-api":
      return isServing && store !== undefined;
    case "notify-nodes":
      if (!isServing || store === undefined) return false;
      agent.send({ to: [...store.nodes.values()].map(({ address }) => address), asks: false });
      return true;
    case "await-node-ready":
      return isServing && store?.nodes.get(step.name)?.address === machine.address;
    case "await-voter":
      return store?.members.some((one) => one.address === step.address && one.name !== "" && !isJoining(one)) === true;
    default:
      return store !== undefined && changeCluster(world, store, step);
  }
}

function changeCluster(world: World, store: Store, step: Step): boolean {
  switch (step.kind) {
    case "add-member": {
      const added = {
        id: world.newId(),
        name: "",
        address: step.address,
        isLearner: step.replaces === undefined,
        isReplica: step.isReplica === true,
      };
      const others = store.members.filter(({ id }) => id !== step.replaces);
      if (others.some(({ address }) => address === step.address)) return true;
      if (added.isLearner && others.some((one) => isJoining(one) || !(one.isLearner || world.isUp(store, one))))
        return false;
      return changeMembers(world, store, [...others, added]);
    }
    case "remove-member":
      return changeMembers(
        world,
        store,
        store.members.filter(({ id, address }) => address !== step.address || id === step.except),
      );
    case "delete-node":
      store.nodes = new Map([...store.nodes].filter(([name]) => name !== step.name));
      return true;
    case "label-control-plane": {
      const node = store.nodes.get(step.name);
      if (node !== undefined) store.nodes = new Map(store.nodes).set(step.name, { ...node, isControlPlane: true });
      return node !== undefined;
    }
    case "publish-join-objects":
    case "publish-settings":
      store.published = step.settings.cluster;
      register(store, step.settings);
      return true;
    default:
      throw new Error(`the step ${step.kind} is not simulated`);
  }
}

function isJoining({ isLearner, isReplica = false }: StoredMember): boolean {
  return isLearner && !isReplica;
}

function changeMembers(world: World, store: Store, members: readonly StoredMember[]): true {
  const before = store.members;
  store.members = members;
  if (world.acceptsWrites(store)) return true;
  store.members = before;
  throw new AppError("machine.no-majority", "etcdserver: unhealthy cluster");
}

function stage(
  world: World,
  settings: MachineSettings,
  from: Store["nodes"] | NonNullable<Disk["data"]>,
): Disk["data"] {
  const { name, address, cluster } = settings;
  const memberId = "store" in from ? from.memberId : world.newId();
  const store: Store =
    "store" in from
      ? { ...from.store, lock: undefined }
      : { members: [{ id: memberId, name, address, isLearner: false }], nodes: from, published: cluster };
  world.stores.push(store);
  return { store, memberId };
}

function rolledBack(disk: Disk, { checkpoint = "", previous }: Operation): Partial<Disk> {
  // Once a staged store was activated, the checkpoint has `data`. It is undefined if the machine had no store.
  const saved = disk.checkpoints[checkpoint];
  return {
    data: previous && disk.data,
    ...saved,
    settings: previous,
    checkpoints: without(disk.checkpoints, checkpoint),
  };
}

function without<T>(record: Readonly<Record<string, T>>, key: string): Record<string, T> {
  return Object.fromEntries(Object.entries(record).filter(([name]) => name !== key));
}
