// `keelson restore` on a real machine: from a backup, or from the machine's own data when the other control planes are
// lost. The decisions are in `@keelson/lifecycle`.
import { existsSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { lockDirectory } from "@keelson/adapters/node";
import { resources } from "@keelson/api";
import { AppError } from "@keelson/base";
import {
  addToKeyringFile,
  emptyKeyring,
  type Keyring,
  keyringFileName,
  mergeKeyrings,
  readKeyring,
} from "@keelson/components/encryption";
import {
  clusterIdOf,
  type ClusterSettings,
  type MachineSettings,
  restore,
  type RestoreSource,
  type Step,
} from "@keelson/lifecycle";
import { certificatesIn } from "@keelson/pki";
import { retrying, withAdmin } from "../api/api-access.ts";
import { newJoinToken } from "../api/join-token.ts";
import { newCertificateKey } from "../api/shared-secrets.ts";
import { restoredSettings } from "../backup/manifest.ts";
import { savePreviousManifest } from "../backup/previous-stores.ts";
import type { MachineFiles } from "../files.ts";
import type { FileContents } from "../flag-files/find-files.ts";
import { type Finding, judge } from "../host/preflight.ts";
import { type JoinLines, joinLines, publishJoinObjects } from "../init/init-cluster.ts";
import { checkExtraArgs } from "../lifecycle/check-extra-args.ts";
import { checkpointFolder, installWithCheckpoint, stagedStore } from "../lifecycle/checkpoint.ts";
import { type ClusterKeys, credentialsFromKeys, installKeys } from "../lifecycle/credentials.ts";
import { lifecyclePorts } from "../lifecycle/lifecycle-ports.ts";
import { type ClusterTrust, ownClusterTrust } from "../lifecycle/survey.ts";
import { peerUrl } from "../listeners.ts";
import { backupPassphraseFile } from "../pki/shared-keys.ts";
import { caIn } from "../rotation/trust.ts";
import { findSettings, loadSettings } from "../settings/machine-settings.ts";
import { checkEncryption, checkStandby } from "../standby/check-standby.ts";
import type { StandbyCheck } from "../standby/checks.ts";
import { readLeftToDo } from "./left-to-do.ts";
import { decryptingFiles, missingFiles, type ReadObjects } from "./restored-files.ts";

const tokenTtlMs = 24 * 60 * 60 * 1_000;
const otherCaWarning =
  "the backup has no keys and is of a cluster with another CA: its workers, kubeconfig files and service-account tokens " +
  "do not work with this one. Join the workers again, or restore an encrypted backup";

/** The only member of the new store, in the words of `keelson store snapshot restore`. */
export type MemberToRestore = {
  readonly name: string;
  readonly dataDir: string;
  readonly peerUrl: string;
  readonly initialCluster: readonly { readonly name: string; readonly peerUrls: readonly string[] }[];
  readonly token: string;
};

/** What an encrypted backup carries beside the snapshot. */
export type BackupOrigin = {
  readonly cluster: ClusterSettings;
  readonly controlPlanes: readonly string[];
  readonly pki: ClusterKeys;
  /** These two are as in `BackupManifest`. */
  readonly files?: Readonly<Record<string, string>> | undefined;
  readonly flagFiles?: Readonly<Record<string, string>> | undefined;
};

export type RestoreOptions = {
  readonly origin?: BackupOrigin | undefined;
  /** The generated keys of the backup's Secrets. They are added to the machine's. */
  readonly keyring?: Keyring;
  /** What the machine becomes if it is in no cluster. */
  readonly machine?: Omit<MachineSettings, "cluster" | "apiServers"> | undefined;
  /** Changes the flags of the processes. */
  readonly change?: ((settings: MachineSettings) => MachineSettings) | undefined;
  /** Without it, the restore does not find out whether the API server can decrypt the objects. */
  readonly readObjects?: ReadObjects;
  readonly ignored?: readonly string[];
  readonly say?: (text: string) => void;
};

export type Restored = {
  readonly join: JoinLines;
  /** Where the machine's store and keys from before are kept; empty on a machine that had none. */
  readonly before: string;
  readonly warnings: readonly string[];
  /** What the operator has yet to do. The further lines of each are commands to paste. */
  readonly leftToDo: readonly string[];
};

/** `unpack` makes the member's directory from the backup. Throws AppError `machine.not-alone` while the cluster runs. */
export function restoreMachine(
  files: MachineFiles,
  unpack: (member: MemberToRestore) => Promise<void>,
  options: RestoreOptions = {},
): Promise<Restored> {
  return run(files, "backup", { ...options, unpack });
}

export type OwnDataOptions = Pick<RestoreOptions, "say" | "change" | "ignored"> & {
  /** The store goes on although the clock is behind its data. */
  readonly ignoresClock?: boolean;
  /** Gets a copy of the stopped member's directory, and throws to roll the command back. */
  readonly checkOwnData?: (dataDir: string) => Promise<void>;
};

/** The other control planes are lost: this one goes on with its own data. */
export function goOnAlone(files: MachineFiles, options: OwnDataOptions): Promise<Restored> {
  return run(files, "own-data", options);
}

/** The control planes are lost: this standby becomes the only one. Throws AppError `machine.not-alone` while one runs. */
export function takeOver(files: MachineFiles, options: OwnDataOptions): Promise<Restored> {
  return run(files, "own-data", { ...options, isTakeover: true });
}

type Inputs = RestoreOptions &
  OwnDataOptions & {
    readonly isTakeover?: boolean;
    readonly unpack?: (member: MemberToRestore) => Promise<void>;
  };

async function run(files: MachineFiles, kind: RestoreSource["kind"], inputs: Inputs): Promise<Restored> {
  const {
    origin,
    machine,
    change,
    unpack,
    readObjects,
    keyring = emptyKeyring,
    ignored = [],
    isTakeover = false,
    say = () => undefined,
  } = inputs;
  const present = findSettings(files.settings);
  const previous = present?.operation?.kind === "restore" ? present.operation.previous : present;
  const isOwn =
    origin === undefined || (previous !== undefined && clusterIdOf(previous.cluster) === clusterIdOf(origin.cluster));
  const invitation = { token: newJoinToken(), tokenTtlMs, certificateKey: newCertificateKey() };
  const ofBackup = origin && restoredSettings(origin);
  const backedUp = ofBackup?.contents ?? new Map<string, Buffer>();
  const warnings = isOwn ? [] : [...(ofBackup?.warnings ?? [])];
  const address = previous?.address ?? machine?.address ?? "127.0.0.1";
  // The preflight checks do this for a machine that is in no cluster.
  if (previous?.role === "control-plane") {
    const base = isOwn || ofBackup === undefined ? previous : { ...previous, cluster: ofBackup.cluster };
    const wanted = change?.(base) ?? base;
    await checkExtraArgs(files, { wanted, present: previous, incoming: missingFiles(wanted, backedUp).contents });
  }
  let forDecryption: FileContents = new Map();
  const ports = lifecyclePorts(files, {
    say,
    ignored,
    surveyed: { address, clusters: await clustersToLookFor(files, origin) },
    incomingFiles: (wanted) => Promise.resolve(missingFiles(wanted, backedUp).contents),
    unpackBackup: async (dataDir, settings) => {
      await unpack?.(onlyMember(settings, dataDir));
      if (readObjects === undefined) return;
      const keys = isOwn ? mergeKeyrings(readKeyring(files.pki(keyringFileName)), keyring) : keyring;
      const read = (configuration: Buffer | undefined) => readObjects(dataDir, configuration, keys);
      const [backedUpPath] = Object.keys(origin?.files ?? {});
      const found = await decryptingFiles({ settings, backedUp, backedUpPath, read, ignored });
      forDecryption = found.contents;
      warnings.push(...found.warnings);
    },
    writeCredentials: async (settings) => {
      if (!isOwn && previous !== undefined) removeCredentials(files);
      await installKeys(files, settings, isOwn ? missingPassphrase(files, origin) : origin.pki);
      addToKeyringFile(files.pki(keyringFileName), keyring);
      const missing = missingFiles(settings, backedUp);
      warnings.push(...missing.warnings);
      for (const line of installWithCheckpoint(files, new Map([...missing.contents, ...forDecryption]))) say(line);
    },
    publishJoinObjects: async (settings) => {
      if (origin === undefined && !(await trustsThisCa(files))) warnings.push(otherCaWarning);
      // The store now has all that it will start with, and a failure is still rolled back.
      if (kind === "own-data" && loadSettings(files.settings).operation !== undefined)
        warnings.push(...(await requireDecryption(files, settings, ignored)));
      await publishJoinObjects({ files, settings, ...invitation });
    },
  });
  const checkBeforeTakeover = async (settings: MachineSettings): Promise<void> => {
    const checks = await checkStandby({ files, settings, introducesItself: false });
    // The decryption is tried again once the new store runs.
    const conclusive = checks.filter(({ name, result }) => name !== "Encryption" || result !== "unknown");
    warnings.push(...judge(findingsOf(conclusive), ignored));
  };
  const perform = async (step: Step): Promise<void> => {
    await ports.perform(step);
    if (step.kind === "stage-store") await inputs.checkOwnData?.(stagedStore(files));
    if (step.kind === "checkpoint" && previous !== undefined) await claimCheckpoint(files, previous, step.name);
  };
  await restore(
    { ...ports, perform, ...(isTakeover && { preflight: checkBeforeTakeover }) },
    {
      kind,
      origin: origin && { ...origin, ...ofBackup },
      machine,
      change,
      ignoresClock: inputs.ignoresClock === true,
      isTakeover,
    },
  );
  const settings = loadSettings(files.settings);
  const before = checkpointFolder(files, `before-${settings.cluster.storeToken}`);
  if (previous === undefined) rmSync(before, { recursive: true, force: true });
  return {
    join: joinLines(files, settings, invitation.token, invitation.certificateKey),
    before: previous === undefined ? "" : before,
    warnings: [...new Set(warnings)],
    leftToDo: await findLeftToDo(files, {
      settings,
      isNewMachine: previous === undefined,
      wasStandby: previous?.isStandby === true,
    }),
  };
}

/** Keeps the agent from encrypting the previous store while this command does, and records what its backup must carry. */
async function claimCheckpoint(files: MachineFiles, previous: MachineSettings, name: string): Promise<void> {
  const folder = checkpointFolder(files, name);
  await lockDirectory(folder);
  try {
    savePreviousManifest(files, previous, folder);
  } catch (error) {
    // A file of the cluster is missing, which the restore may be meant to repair. The folder has the keys anyway.
    if (!(error instanceof AppError)) throw error;
  }
}

function missingPassphrase(files: MachineFiles, origin: BackupOrigin | undefined): ClusterKeys {
  const passphrase = origin?.pki[backupPassphraseFile];
  const isMissing = !existsSync(files.pki(backupPassphraseFile));
  return passphrase !== undefined && isMissing ? { [backupPassphraseFile]: passphrase } : {};
}

/** Returns warnings. Throws AppError `machine.preflight` unless the objects can be decrypted, or that is ignored. */
async function requireDecryption(
  files: MachineFiles,
  settings: MachineSettings,
  ignored: readonly string[],
): Promise<readonly string[]> {
  const check = await checkEncryption({ files, settings });
  const text = "the new store does not answer, so it is not known whether its objects can be decrypted";
  return judge(check === undefined ? [{ name: "Encryption", text, isFatal: true }] : findingsOf([check]), ignored);
}

function findingsOf(checks: readonly StandbyCheck[]): readonly Finding[] {
  return checks
    .filter(({ result }) => result !== "passed")
    .map(({ name, result, message, remedy }) => ({
      name,
      isFatal: result === "failed",
      text: remedy === undefined ? message : `${message}. ${remedy}`,
    }));
}

function onlyMember({ name, address, cluster }: MachineSettings, dataDir: string): MemberToRestore {
  const url = peerUrl(address);
  return { name, dataDir, peerUrl: url, initialCluster: [{ name, peerUrls: [url] }], token: cluster.storeToken };
}

/** The restore is complete by now, so a failure to read the objects must not make the command fail. */
async function findLeftToDo(
  files: MachineFiles,
  machine: Parameters<typeof readLeftToDo>[1],
): Promise<readonly string[]> {
  try {
    return await retrying(() => withAdmin(files, (client) => readLeftToDo(client, machine)));
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return [`Look for Nodes and local volumes of lost machines, which could not be listed: ${error.message}`];
  }
}

/** This machine's own, and the backup's. */
async function clustersToLookFor(files: MachineFiles, origin: BackupOrigin | undefined): Promise<ClusterTrust[]> {
  const own = ownClusterTrust(files);
  const clusters = own === undefined ? [] : [own];
  if (origin?.pki["etcd/ca.key"] !== undefined)
    clusters.push({ ca: origin.pki["ca.crt"] ?? "", store: (await credentialsFromKeys(files, origin.pki)).store() });
  return clusters;
}

/** They are of another cluster, and the checkpoint has a copy. */
function removeCredentials(files: MachineFiles): void {
  const folder = dirname(files.kubeconfig("admin"));
  const kubeconfigs = readdirSync(folder).filter((name) => name.endsWith(".conf"));
  for (const path of [files.pki(""), ...kubeconfigs.map((name) => join(folder, name))])
    rmSync(path, { recursive: true, force: true });
}

/** Whether the restored cluster had published a CA that this machine has too. */
async function trustsThisCa(files: MachineFiles): Promise<boolean> {
  const info = await withAdmin(files, (client) => client.get(resources.configmaps, "kube-public/cluster-info"));
  const published = info.ok ? (caIn(info.object.data?.["kubeconfig"] ?? "") ?? "") : "";
  const own = readFileSync(files.pki("ca.crt"), "utf8");
  return certificatesIn(published).some((certificate) => own.includes(certificate.trim()));
}
