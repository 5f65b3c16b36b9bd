// `keelson restore` on a real machine: from a backup, or from the machine's own data when the other control planes are
// lost. The decisions are in `@keelson/lifecycle`.
import { existsSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { writeWhole } from "@keelson/adapters/whole-file";
import { resources } from "@keelson/api";
import {
  clusterIdOf,
  type ClusterSettings,
  type MachineSettings,
  restore,
  type RestoreSource,
} from "@keelson/lifecycle";
import { certificatesIn } from "@keelson/pki";
import { withAdmin } from "../api/api-access.ts";
import { newJoinToken } from "../api/join-token.ts";
import { newCertificateKey } from "../api/shared-secrets.ts";
import type { MachineFiles } from "../files.ts";
import { type JoinLines, joinLines, publishJoinObjects } from "../init/init-cluster.ts";
import { checkpointFolder } from "../lifecycle/checkpoint.ts";
import { type ClusterKeys, credentialsFromKeys, credentialsOnDisk, installKeys } from "../lifecycle/credentials.ts";
import { lifecyclePorts } from "../lifecycle/lifecycle-ports.ts";
import type { ClusterTrust } from "../lifecycle/survey.ts";
import { peerUrl } from "../listeners.ts";
import { caIn } from "../rotation/trust.ts";
import { findSettings, loadSettings } from "../settings/machine-settings.ts";

const tokenTtlMs = 24 * 60 * 60 * 1_000;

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
  /** Files that the API server's flags name, by their absolute paths. */
  readonly files?: Readonly<Record<string, string>> | undefined;
};

export type RestoreOptions = {
  readonly origin?: BackupOrigin | undefined;
  /** What the machine becomes if it is in no cluster. */
  readonly machine?: Omit<MachineSettings, "cluster" | "apiServers"> | undefined;
  readonly ignored?: readonly string[];
  readonly say?: (text: string) => void;
};

export type Restored = {
  readonly join: JoinLines;
  /** The folder with the machine's store and certificates from before; empty on a machine that had none. */
  readonly before: string;
  readonly warnings: readonly string[];
};

/** `unpack` makes the member's directory from the backup. Throws AppError `machine.not-alone` while the cluster runs. */
export function restoreMachine(
  files: MachineFiles,
  unpack: (member: MemberToRestore) => Promise<void>,
  options: RestoreOptions = {},
): Promise<Restored> {
  return run(files, { kind: "backup", origin: options.origin, machine: options.machine }, { ...options, unpack });
}

/** The other control planes are lost: this one goes on with its own data. */
export function goOnAlone(files: MachineFiles, say?: (text: string) => void): Promise<Restored> {
  return run(files, { kind: "own-data" }, say === undefined ? {} : { say });
}

type Inputs = RestoreOptions & { readonly unpack?: (member: MemberToRestore) => Promise<void> };

async function run(files: MachineFiles, source: RestoreSource, inputs: Inputs): Promise<Restored> {
  const { origin, unpack, ignored = [], say = () => undefined } = inputs;
  const present = findSettings(files.settings);
  const previous = present?.operation?.kind === "restore" ? present.operation.previous : present;
  const isOwn =
    origin === undefined || (previous !== undefined && clusterIdOf(previous.cluster) === clusterIdOf(origin.cluster));
  const invitation = { token: newJoinToken(), tokenTtlMs, certificateKey: newCertificateKey() };
  const warnings: string[] = [];
  const address = previous?.address ?? inputs.machine?.address ?? "127.0.0.1";
  const ports = lifecyclePorts(files, {
    say,
    ignored,
    surveyed: { address, clusters: await clustersToLookFor(files, origin) },
    unpackBackup: async (dataDir, { name, cluster }) => {
      const url = peerUrl(address);
      await unpack?.({
        name,
        dataDir,
        peerUrl: url,
        initialCluster: [{ name, peerUrls: [url] }],
        token: cluster.storeToken,
      });
    },
    writeCredentials: async (settings) => {
      if (!isOwn && previous !== undefined) removeCredentials(files);
      await installKeys(files, settings, isOwn ? {} : origin.pki);
      warnings.push(...installFiles(files, origin?.files ?? {}));
    },
    publishJoinObjects: async (settings) => {
      if (origin === undefined && !(await trustsThisCa(files)))
        warnings.push(
          "the backup has no keys and is of a cluster with another CA: its workers, kubeconfig files and " +
            "service-account tokens do not work with this one. Join the workers again, or restore a backup that was " +
            "made with a passphrase",
        );
      await publishJoinObjects({ files, settings, ...invitation });
    },
  });
  await restore(ports, source);
  const settings = loadSettings(files.settings);
  const before = checkpointFolder(files, `before-${settings.cluster.storeToken}`);
  if (previous === undefined) rmSync(before, { recursive: true, force: true });
  return {
    join: joinLines(files, settings, invitation.token, invitation.certificateKey),
    before: previous === undefined ? "" : before,
    warnings,
  };
}

/** This machine's own, and the backup's. */
async function clustersToLookFor(files: MachineFiles, origin: BackupOrigin | undefined): Promise<ClusterTrust[]> {
  const clusters: ClusterTrust[] = [];
  if (existsSync(files.pki("etcd/healthcheck-client.crt")))
    clusters.push({ ca: readFileSync(files.pki("ca.crt"), "utf8"), store: credentialsOnDisk(files).store() });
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

/** Returns warnings. A file that exists is kept: it may have newer keys. */
function installFiles({ root }: MachineFiles, texts: Readonly<Record<string, string>>): readonly string[] {
  return Object.entries(texts).flatMap(([name, text]) => {
    const path = join(root, name);
    if (!existsSync(path)) writeWhole(path, text);
    return readFileSync(path, "utf8") === text ? [] : [`${path} differs from the backup's copy, and was kept`];
  });
}

/** Whether the restored cluster had published a CA that this machine has too. */
async function trustsThisCa(files: MachineFiles): Promise<boolean> {
  const info = await withAdmin(files, (client) => client.get(resources.configmaps, "kube-public/cluster-info"));
  const published = info.ok ? (caIn(info.object.data?.["kubeconfig"] ?? "") ?? "") : "";
  const own = readFileSync(files.pki("ca.crt"), "utf8");
  return certificatesIn(published).some((certificate) => own.includes(certificate.trim()));
}
