// The ports of a rollout's coordinator on a real control plane.
import { randomBytes } from "node:crypto";
import { createReadStream } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { type Node, resources } from "@keelson/api";
import { AppError, must } from "@keelson/base";
import {
  type ClusterStep,
  type ListedMachine,
  lockLost,
  type Member,
  type ChangeRequest,
  type RolloutPorts,
  type Target,
} from "@keelson/lifecycle";
import { bundleOf } from "@keelson/pki";
import { etcdserverpb } from "@keelson/wire";
import { apiAt, refused, retrying } from "../api/api-access.ts";
import type { MachineFiles } from "../files.ts";
import { encodeContents, type FlagFile } from "../flag-files/find-files.ts";
import type { WithApi } from "../lifecycle/api-steps.ts";
import { credentialsOnDisk } from "../lifecycle/credentials.ts";
import { otherControlPlanes } from "../lifecycle/machine-facts.ts";
import { machinePorts } from "../listeners.ts";
import { knownApiServers } from "../load-balancer/api-server-tracker.ts";
import { readCa, trustedCas } from "../pki/shared-keys.ts";
import { isUnfinished, readOwnState } from "../rotation/shared-state.ts";
import { loadSettings } from "../settings/machine-settings.ts";
import { type ClusterLock, lockStoreAt, tryClusterLock } from "../store/cluster-lock.ts";
import { listMembers } from "../store/membership.ts";
import { rolloutLockKey } from "../store/rollout-keys.ts";
import { memberIdText, type StoreAccess, storeAccess, storeCall, withQuorum } from "../store/store-access.ts";
import { callAgent, messageOfRequest, type Signer, stateIn } from "./agent-client.ts";
import { drain, uncordon } from "./drain.ts";
import { filesToSend, roleAmong, withFilesOfRole } from "./files-for-machine.ts";
import { prepareTimeoutMs } from "./limits.ts";
import { listMachines } from "./list-machines.ts";
import { readCrossSigned, readRollout, writeRollout } from "./rollout-store.ts";
import { paths } from "./signed-requests.ts";
import type { VerifiedPackage } from "./verify-packages.ts";

export type RolloutInputs = {
  readonly packages: readonly VerifiedPackage[];
  /** The files that the change lists, with their contents. */
  readonly flagFiles?: readonly FlagFile[];
  /** A reboot takes no backup. */
  readonly backUp?: () => Promise<void>;
  readonly drainTimeoutMs: number;
  readonly say: (text: string) => void;
};

/** Throws AppError `machine.not-control-plane`, or `certificate.no-authority` where the CA is external. */
export function rolloutPorts(files: MachineFiles, inputs: RolloutInputs): RolloutPorts {
  const { say } = inputs;
  const settings = loadSettings(files.settings);
  if (settings.role !== "control-plane")
    throw new AppError("machine.not-control-plane", "run this as root on a control plane: only they have the CA's key");
  if (isUnfinished(readOwnState(files)))
    throw new AppError("machine.not-now", "a CA rotation is unfinished: finish it first with keelson certs rotate-ca");
  const caKey = readCa(files, "cluster").key;
  // This machine restarts too, so neither its store member nor its load balancer can be relied on.
  const hosts = [settings.address, ...otherControlPlanes(files, settings)];
  const store = storeAccess(files, hosts);
  const withApi: WithApi = async (use) => {
    const servers = knownApiServers(files, settings).map((server) => `https://${server}`);
    const client = apiAt(servers, credentialsOnDisk(files).api());
    return use(client).finally(() => client.close());
  };
  let signer: Promise<Signer> | undefined;
  const call: Call = async (machine, path, content) => {
    if (machine.address === "") throw new AppError("rollout.unreachable", "its Node has no IPv4 address");
    const cas = bundleOf([trustedCas(files), store.tls.ca ?? ""]);
    signer ??= readCrossSigned(store).then((crossSigned) => ({ cas, caKey, crossSigned, port: machinePorts.rollout }));
    return callAgent(await signer, machine, path, content);
  };
  // A Node can say anything about itself, so only the store's members decide who gets a control plane's files.
  let members: readonly Member[] = [];
  const requestFor = async (machine: Target, request: ChangeRequest): Promise<ChangeRequest> => {
    if (request.change.kind !== "reconfigure" || request.change.files === undefined) return request;
    if (members.length === 0) members = await listMembers(store);
    return withFilesOfRole(request, roleAmong(members, machine));
  };
  let acquired: ClusterLock | undefined;
  const lock = (): ClusterLock => must(acquired, "a coordinator acts only under its lock");
  // Without quorum nobody else can take the lock, and a rollback must go on to bring the quorum back.
  const confirmLock = async (): Promise<void> => {
    if ((await lock().check()) === "lost") throw lockLost();
  };
  const perform = async (step: ClusterStep, request: ChangeRequest): Promise<void> => {
    switch (step.kind) {
      case "prepare":
        return prepare(call, step.machine, { ...inputs, request: await requestFor(step.machine, request) });
      case "back-up":
        return must(inputs.backUp, "a rollout that takes a backup says how")();
      case "save-rollout":
        return writeRollout(store, lock(), step.rollout);
      case "end-rollout":
        return writeRollout(store, lock(), undefined);
      case "drain":
        await confirmLock();
        say(`${step.machine.name}: draining`);
        return withApi((client) => drain(client, step.machine.name, inputs.drainTimeoutMs));
      case "uncordon":
        await confirmLock();
        return withApi((client) => uncordon(client, step.machine.name));
    }
  };
  return {
    tryLock: async (holder) => {
      const attempt = await tryClusterLock(lockStoreAt(store), holder, rolloutLockKey);
      if (attempt.kind === "acquired") acquired = attempt;
      return attempt;
    },
    members: async () => {
      const current = await listMembers(store);
      for (const { address } of current) if (!hosts.includes(address)) hosts.push(address);
      return current;
    },
    storedRollout: () => readRollout(store),
    machines: () => findMachines(store, withApi),
    inspect: async (machine, request) =>
      stateIn(await call(machine, paths.inspect, messageOfRequest({ order: await requestFor(machine, request) }))),
    start: async (machine, request, attempt) => {
      const message = messageOfRequest({ order: await requestFor(machine, request), attempt });
      await confirmLock();
      await call(machine, paths.start, message);
    },
    perform,
    newToken: () => randomBytes(8).toString("hex"),
    monotonicMs: () => performance.now(),
    sleep: (ms) => sleep(ms),
    say,
  };
}

type Call = (machine: Target, path: string, content: Parameters<typeof callAgent>[3]) => ReturnType<typeof callAgent>;

async function prepare(
  call: Call,
  machine: Target,
  { request, packages, flagFiles = [], say }: RolloutInputs & { readonly request: ChangeRequest },
): Promise<void> {
  const check = (): ReturnType<Call> =>
    call(machine, paths.prepare, messageOfRequest({ order: request }, prepareTimeoutMs));
  try {
    const { needs, needsFiles } = await check();
    if (request.change.kind === "reconfigure") {
      const sent = filesToSend(flagFiles, request.change.files ?? [], needsFiles);
      if (sent.length === 0) return;
      say(`${machine.name}: sending ${sent.map(({ path }) => path).join(", ")}`);
      await call(machine, paths.putFiles, messageOfRequest({ contents: encodeContents(sent) }));
      await check();
      return;
    }
    const needed = packages.find(({ digest }) => digest === needs);
    if (needed === undefined) return;
    say(`${machine.name}: sending the package`);
    const { path, digest } = needed;
    await call(machine, paths.package, { pieces: createReadStream(path), digest, timeoutMs: prepareTimeoutMs });
    await check();
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    throw new AppError(error.code, `${machine.name}: ${error.message}`, { cause: error });
  }
}

async function findMachines(store: StoreAccess, withApi: WithApi): Promise<readonly ListedMachine[]> {
  const nodes = await retrying(async () => {
    const listed = await withApi((client) => client.list<Node>(resources.nodes, { withoutOwners: true }));
    if (!listed.ok) throw refused("the list of Nodes", listed.status);
    return listed.object.items;
  });
  // It only decides the order.
  const leader = await withQuorum(store, (channel) =>
    channel.unary(etcdserverpb.Maintenance.Status, {}, storeCall),
  ).then(
    (status) => memberIdText(status.leader),
    () => undefined,
  );
  const members = await listMembers(store);
  // Without them, control planes would be taken for workers.
  if (members.length === 0) throw new AppError("machine.no-store", "no store member answers");
  return listMachines(members, nodes, leader);
}
