// Restores a backup into a local cluster that is down. The members start a new store from it; certificates, nodes and
// ports are unchanged. The previous data is kept next to the new.
import { existsSync, renameSync, rmSync } from "node:fs";
import { AppError } from "@keelson/base";
import { layoutOf } from "@keelson/supervisor";
import { type ClusterIdentity, loadIdentity, newToken, saveIdentity } from "./cluster-file.ts";
import { storePeerUrl } from "./cluster-addresses.ts";

/** One member to restore, with the options of `keelson store snapshot restore`. */
export type MemberToRestore = {
  readonly name: string;
  readonly dataDir: string;
  readonly peerUrl: string;
  readonly initialCluster: readonly { readonly name: string; readonly peerUrls: readonly string[] }[];
  readonly token: string;
};

/**
 * `restore` creates one member's directory. The old state is not moved until all directories are created. Resolves with
 * the directories that hold the old state.
 */
export async function restoreCluster(
  dataDir: string,
  restore: (member: MemberToRestore) => Promise<void>,
): Promise<readonly string[]> {
  const layout = layoutOf(dataDir);
  if (!existsSync(layout.clusterFile))
    throw new AppError("local.bad-data-dir", `${dataDir} holds no cluster: start one there first`);
  // A new token, so that the restored store has another cluster ID.
  const identity: ClusterIdentity = { ...loadIdentity(layout.clusterFile), token: newToken() };
  const { options, token } = identity;
  const initialCluster = Array.from({ length: options.storeMembers }, (_, i) => ({
    name: `store-${i + 1}`,
    peerUrls: [storePeerUrl(options, i + 1)],
  }));
  const members = initialCluster.map(({ name, peerUrls }) => {
    const current = layout.data(name);
    const paths = { current, restored: `${current}.${token}`, old: `${current}.before-${token}` };
    return { name, peerUrl: peerUrls[0] as string, ...paths };
  });
  try {
    for (const { name, peerUrl, restored } of members)
      await restore({ name, dataDir: restored, peerUrl, initialCluster, token });
  } catch (error) {
    for (const { restored } of members) rmSync(restored, { recursive: true, force: true });
    throw error;
  }
  for (const { current, restored, old } of members) {
    if (existsSync(current)) renameSync(current, old);
    renameSync(restored, current);
  }
  saveIdentity(layout.clusterFile, identity);
  return members.map(({ old }) => old).filter((old) => existsSync(old));
}
