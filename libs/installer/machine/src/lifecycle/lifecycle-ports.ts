// The ports of `@keelson/lifecycle` on a real machine.
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { AppError } from "@keelson/base";
import type { LifecyclePorts, MachineSettings, Step } from "@keelson/lifecycle";
import type { RpcChannel } from "@keelson/ports";
import { apiAt, retrying } from "../api/api-access.ts";
import type { MachineFiles } from "../files.ts";
import type { FileContents } from "../flag-files/find-files.ts";
import { kubeletConfigWarnings } from "../flag-files/kubelet-config.ts";
import { judge, preflight } from "../host/preflight.ts";
import { awaitProcesses, whatIsMissing } from "../host/service.ts";
import { peerUrl } from "../listeners.ts";
import { knownApiServers } from "../load-balancer/api-server-tracker.ts";
import { frontUrl } from "../pki/kubeconfigs.ts";
import { findSettings, loadSettings } from "../settings/machine-settings.ts";
import { type ClusterLockAttempt, lockStoreAt, tryClusterLock } from "../store/cluster-lock.ts";
import { listMembers, performStoreStep } from "../store/membership.ts";
import type { StoreAccess } from "../store/store-access.ts";
import { type ApiInputs, findNode, nodeDeletionProblem, performApiStep, type WithApi } from "./api-steps.ts";
import { checkExtraArgs } from "./check-extra-args.ts";
import { type Credentials, credentialsOnDisk } from "./credentials.ts";
import { machineFacts, otherControlPlanes } from "./machine-facts.ts";
import { type MachineInputs, performMachineStep } from "./machine-steps.ts";
import { reportingWait } from "./still-waiting.ts";
import { type ClusterTrust, survey, surveyOwnCluster } from "./survey.ts";

export type LifecycleInputs = MachineInputs &
  Pick<ApiInputs, "publishJoinObjects"> & {
    /** Of a machine that has no settings yet. */
    readonly wanted?: MachineSettings;
    readonly credentials?: Credentials;
    /** Names of preflight checks whose errors do not count. */
    readonly ignored?: readonly string[];
    /** Returns the files that the command will write for the flags in these settings. The preflight checks call it. */
    readonly incomingFiles?: (wanted: MachineSettings) => Promise<FileContents>;
    /** For a restore: this machine's address, and the clusters to look for. By default its own. */
    readonly surveyed?: { readonly address: string; readonly clusters: readonly ClusterTrust[] };
  };

/** Findings about files and ports that are this installation's own. */
const occupied = /^(FileAvailable|DirAvailable|Port-)/;

/** No setting causes these, and they must not keep an installed machine from being repaired. */
const ofRunningHost = ["CRI", "DiskSpace", "Firewall", "Mem"];

/** Short, since a member must also be removable while no API server answers. */
const nodeLimitMs = 10_000;

/** Steps that are mentioned only when they take long. */
const quietProgress: Partial<Record<Step["kind"], string>> = {
  start: "starting the service",
  stop: "stopping the service",
  "await-processes": "waiting for this machine's processes",
  "hold-steady": "watching this machine's processes",
  "label-control-plane": "waiting for the Node to register",
  "delete-node": "deleting the Node",
};

const progress: Partial<Record<Step["kind"], string>> = {
  "stage-store": "preparing the store's data",
  "add-member": "adding a member to the store",
  "remove-member": "removing a member from the store",
  "await-voter": "waiting for this machine's processes, and for its store member to catch up",
  "await-api": "waiting for the API server",
  "await-node-ready": "waiting for the Node to be Ready",
  restart: "restarting; containers keep running",
  "roll-back": "rolling back",
  wipe: "removing containers, certificates and Keelson's own data",
};

export function lifecyclePorts(files: MachineFiles, inputs: LifecycleInputs): LifecyclePorts {
  const { say, surveyed, credentials = credentialsOnDisk(files) } = inputs;
  // Read once: a plan may remove the files before its last call.
  const settings = inputs.wanted ?? findSettings(files.settings);
  const servers = settings === undefined ? [] : knownApiServers(files, settings);
  const hosts = new Set(settings === undefined ? [] : [...otherControlPlanes(files, settings), settings.address]);
  const store = (): StoreAccess => ({ hosts: [...hosts], tls: credentials.store() });
  const withCluster = withApi(() => servers.map((server) => `https://${server}`), credentials);
  const withOwn = withApi(() => [frontUrl(loadSettings(files.settings))], credentialsOnDisk(files));
  let lock: ClusterLockAttempt | undefined;
  // Without the lock, only the rollback of a join that began without quorum gets here. It removes its own member.
  const confirmLock = (channel: RpcChannel): Promise<void> =>
    lock?.kind === "acquired" ? lock.confirm(channel) : Promise.resolve();
  const perform = (step: Step): Promise<void> => {
    switch (step.kind) {
      case "add-member":
      case "remove-member":
        return performStoreStep(store(), step, confirmLock);
      case "await-voter":
        // The agent promotes the member only when the other processes are ready.
        return awaitProcesses(files, ({ kind }) => kind !== "store").then(() =>
          performStoreStep(store(), step, confirmLock),
        );
      case "await-api":
      case "label-control-plane":
      case "await-node-ready":
      case "delete-node":
      case "publish-settings":
      case "publish-join-objects":
      case "notify-nodes":
        return retrying(() => performApiStep(files, { ...inputs, withCluster, withOwn }, step));
      default:
        return performMachineStep(files, inputs, step);
    }
  };
  return {
    machine: () => machineFacts(files),
    preflight: async (wanted, isInstalled) => {
      const incoming = (await inputs.incomingFiles?.(wanted)) ?? new Map();
      await checkExtraArgs(files, { wanted, present: findSettings(files.settings), incoming });
      for (const warning of kubeletConfigWarnings(wanted, incoming)) say(`warning: ${warning}`);
      const findings = (await preflight(files, wanted)).filter(({ name }) => !(isInstalled && occupied.test(name)));
      for (const warning of judge(findings, [...(inputs.ignored ?? []), ...(isInstalled ? ofRunningHost : [])]))
        say(warning);
    },
    tryLock: async (holder) => {
      lock = await reportingWait(
        { files, what: "waiting for the store's quorum", say },
        orElse({ kind: "no-quorum" }, () => tryClusterLock(lockStoreAt(store()), holder)),
      );
      return lock;
    },
    members: async () => {
      const members = await orElse([], () => listMembers(store()));
      for (const { address } of members) hosts.add(address);
      return members;
    },
    node: (name) => retrying(() => withCluster((client) => findNode(client, name)), nodeLimitMs),
    nodeDeletionProblem: (name) => withCluster((client) => nodeDeletionProblem(client, name)),
    survey: (addresses) =>
      surveyed === undefined
        ? surveyOwnCluster(files, addresses, say)
        : survey(surveyed.address, surveyed.clusters, addresses),
    perform: async (step) => {
      const text = progress[step.kind];
      if (text !== undefined) say(text);
      const what = text ?? quietProgress[step.kind] ?? `at the step ${step.kind}`;
      await reportingWait({ files, what, say }, explaining(files, perform(step)));
    },
    peerUrlOf: peerUrl,
    newToken: newStoreToken,
    wallMs: Date.now,
    sleep: (ms) => sleep(ms),
    say,
  };
}

export function newStoreToken(): string {
  return `keelson-${randomBytes(6).toString("hex")}`;
}

function withApi(servers: () => readonly string[], credentials: Credentials): WithApi {
  return async (use) => {
    const client = apiAt(servers(), credentials.api());
    try {
      return await use(client);
    } finally {
      client.close();
    }
  };
}

/** An interrupted join or reset may have left the settings without the certificates. */
async function orElse<T>(otherwise: NoInfer<T>, call: () => Promise<T>): Promise<T> {
  try {
    return await call();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    return otherwise;
  }
}

/** Adds to a timeout which processes are not ready, before a rollback stops them. */
async function explaining(files: MachineFiles, wait: Promise<void>): Promise<void> {
  try {
    await wait;
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== "machine.not-ready") throw error;
    const missing = await whatIsMissing(files);
    throw missing === "" ? error : new AppError("machine.not-ready", `${error.message}; ${missing}`, { cause: error });
  }
}
