// The processes of all machines that have a store member, as `keelson kill leader` and `keelson chaos drill` reach them from a
// control plane. The requests are signed like those of a rollout, so they need the cluster CA's key.
import { AppError, must } from "@keelson/base";
import type { Member } from "@keelson/lifecycle";
import { bundleOf } from "@keelson/pki";
import { installerKubeconfig } from "../api/api-access.ts";
import type { MachineFiles } from "../files.ts";
import { otherControlPlanes } from "../lifecycle/machine-facts.ts";
import { machinePorts } from "../listeners.ts";
import { readCa, trustedCas } from "../pki/shared-keys.ts";
import { isUnfinished, readOwnState } from "../rotation/shared-state.ts";
import { loadSettings } from "../settings/machine-settings.ts";
import { fieldsOf } from "../status/machine-report.ts";
import { type ClusterLock, lockStoreAt, tryClusterLock } from "../store/cluster-lock.ts";
import { listMembers } from "../store/membership.ts";
import { type StoreAccess, storeAccess } from "../store/store-access.ts";
import { callAgent, messageOfRequest, type Signer, textIn } from "./agent-client.ts";
import { readCrossSigned, readRollout } from "./rollout-store.ts";
import { paths } from "./signed-requests.ts";

/** One supervised process, as `keelson status` shows it. */
export type ClusterProcess = {
  /** The machine's name. A local cluster has none. */
  readonly machine?: string;
  readonly name: string;
  readonly kind: string;
  readonly pid: number | undefined;
  readonly ready: boolean;
  /** `leader`, `follower` or `standby`. It is empty if the process has no role, or does not answer. */
  readonly role: string;
  readonly revision: number | undefined;
};

export type ProcessSurvey = {
  readonly processes: readonly ClusterProcess[];
  /** One sentence for each machine whose processes are missing from the list. */
  readonly problems: readonly string[];
};

/** The control plane of a running cluster. Failures are AppErrors. */
export type ControlPlaneProcesses = {
  /** The path of an administrator's kubeconfig. */
  readonly kubeconfig: string;
  survey(): Promise<ProcessSurvey>;
  /** Resolves once SIGKILL has been sent. The process's supervisor restarts it. */
  kill(target: ClusterProcess): Promise<void>;
  /**
   * Kills a scheduler or controller manager, and delays its restart until the returned function is called, or for `holdMs`.
   * Only machines need this. There a standby waits for the Lease to expire, and the restarted process would take it first.
   */
  readonly killAndHold?: (target: ClusterProcess, holdMs: number) => Promise<() => Promise<void>>;
  /** Keeps out other commands that take members down. Resolves with the function that releases the lock. */
  lock(): Promise<() => Promise<void>>;
};

/** Throws AppError `machine.not-control-plane`, `machine.no-store`, or `certificate.no-authority` where the CA is external. */
export async function controlPlaneProcesses(files: MachineFiles): Promise<ControlPlaneProcesses> {
  const settings = loadSettings(files.settings);
  if (settings.role !== "control-plane")
    throw new AppError("machine.not-control-plane", "run this as root on a control plane: only they have the CA's key");
  const caKey = readCa(files, "cluster").key;
  const store = storeAccess(files, [settings.address, ...otherControlPlanes(files, settings)]);
  // Only the store says which machines have a member. A Node can claim anything.
  let members = await requireMembers(store);
  const signer: Signer = {
    cas: bundleOf([trustedCas(files), store.tls.ca ?? ""]),
    caKey,
    crossSigned: await readCrossSigned(store),
    port: machinePorts.rollout,
  };
  const request = async ({ machine }: ClusterProcess, path: string, message: object): Promise<void> => {
    const member = members.find(({ name }) => name === machine);
    await callMember(signer, must(member, "the process is from a survey"), path, message);
  };
  let lock: ClusterLock | undefined;
  const kill = async (target: ClusterProcess, holdMs?: number): Promise<void> => {
    // A drill that was paused has lost its lock, and another command may have taken a member down since.
    if (lock !== undefined && (await lock.check()) !== "held")
      throw new AppError("machine.not-now", "the cluster lock is lost, so the request was not sent");
    await request(target, paths.kill, { pid: target.pid, holdMs });
  };
  return {
    kubeconfig: installerKubeconfig(files),
    survey: async () => {
      const surveys = await Promise.all(members.map((member) => surveyMachine(signer, member)));
      return {
        processes: surveys.flatMap(({ processes }) => processes),
        problems: surveys.flatMap(({ problems }) => problems),
      };
    },
    kill,
    killAndHold: async (target, holdMs) => {
      await kill(target, holdMs);
      return () => request(target, paths.endHold, { name: target.name });
    },
    lock: async () => {
      if (isUnfinished(readOwnState(files))) throw new AppError("machine.not-now", "a CA rotation is unfinished");
      const holder = `keelson chaos drill on ${settings.name} (process ${process.pid})`;
      const attempt = await tryClusterLock(lockStoreAt(store), holder);
      if (attempt.kind === "no-quorum") throw new AppError("machine.no-store", "the store has no quorum");
      if (attempt.kind === "held") throw new AppError("machine.not-now", `${attempt.holder} holds the cluster lock`);
      try {
        if ((await readRollout(store)) !== undefined)
          throw new AppError("machine.not-now", "an upgrade or a reconfiguration of all machines is unfinished");
        // No machine joins or leaves while the lock is held, so this list stays current.
        members = await requireMembers(store);
        lock = attempt;
        return () => attempt.release();
      } catch (error) {
        await attempt.release();
        throw error;
      }
    },
  };
}

async function requireMembers(store: StoreAccess): Promise<readonly Member[]> {
  const members = await listMembers(store);
  if (members.length === 0) throw new AppError("machine.no-store", "no store member answers");
  // A standby leads nothing, and its absence costs no quorum.
  return members.filter(({ isReplica }) => isReplica !== true);
}

async function surveyMachine(signer: Signer, member: Member): Promise<ProcessSurvey> {
  const missing = (why: string): ProcessSurvey => ({
    processes: [],
    problems: [`${member.name || member.address} ${why}`],
  });
  if (member.isLearner || member.name === "") return missing("is still joining");
  try {
    const listed = (await callMember(signer, member, paths.processes, {}))["processes"];
    const processes = Array.isArray(listed) ? listed.map((one) => processIn(member.name, one)) : [];
    return processes.some(({ kind }) => kind === "store")
      ? { processes, problems: [] }
      : missing("runs no store member");
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    const why = error.code === "rollout.rejected" ? "rejects the request" : `does not answer on port ${signer.port}`;
    return missing(`${why}: ${error.message}`);
  }
}

function callMember(signer: Signer, member: Member, path: string, message: object): ReturnType<typeof callAgent> {
  return callAgent(signer, { ...member, hasNode: member.isStoreOnly !== true }, path, messageOfRequest(message));
}

function processIn(machine: string, reported: unknown): ClusterProcess {
  const { name, kind, pid, ready, role, revision } = fieldsOf(reported);
  return {
    machine,
    name: textIn(name),
    kind: textIn(kind),
    pid: typeof pid === "number" ? pid : undefined,
    ready: ready === true,
    role: textIn(role),
    revision: typeof revision === "number" ? revision : undefined,
  };
}
