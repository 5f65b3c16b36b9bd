// Creates a data directory, and keeps its keys and data out of git.
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { makeIgnoredDirectory } from "@keelson/adapters/ignored-directory";
import { AppError } from "@keelson/base";
import { layoutOf } from "@keelson/supervisor";

const ownFolders = ["pki", "data", "logs", "run"];
const credentialFiles = ["kubeconfig", "dashboard-key", "continuous-backup.json", "relay"];
/** What it may hold before its cluster exists: the user's manifests, and the log of a start that failed. */
const namesBeforeStart = ["manifests", "logs"];
const gitLimitMs = 10_000;

/**
 * Returns warnings. A folder that also has files of the user's cannot ignore itself. If git would take credentials from
 * it, no new cluster is created there: that throws AppError `dir.unusable`.
 */
export function prepareDataDirectory(dataDir: string): readonly string[] {
  const hasCluster = existsSync(layoutOf(dataDir).clusterFile);
  if (makeIgnoredDirectory(dataDir, { ownNames: ownNamesOf(dataDir, hasCluster) })) return [];
  const exposed = credentialFiles.filter((name) => wouldGitAdd(dataDir, name));
  if (exposed.length > 0 && !hasCluster)
    throw new AppError(
      "dir.unusable",
      `${dataDir} has other files, and git would add the cluster's keys with them; choose a new or empty --data-dir`,
    );
  for (const folder of ownFolders.map((name) => join(dataDir, name)))
    makeIgnoredDirectory(folder, hasCluster ? { ownNames: entriesOf(folder) } : {});
  if (exposed.length === 0) return [];
  return [`git would add credentials in ${dataDir}, which has other files too; ignore ${exposed.join(", ")}`];
}

function ownNamesOf(dataDir: string, hasCluster: boolean): readonly string[] {
  // The default directories of `up` and `fork` are ours, whatever was put into them.
  if (/^\.keelson(-fork)?$/.test(basename(dataDir))) return entriesOf(dataDir);
  return hasCluster ? ["cluster.json", ...namesBeforeStart, ...ownFolders, ...credentialFiles] : namesBeforeStart;
}

function entriesOf(folder: string): readonly string[] {
  return existsSync(folder) ? readdirSync(folder) : [];
}

/** False outside a work tree, and without git. */
function wouldGitAdd(folder: string, name: string): boolean {
  const isNotIgnored = 1;
  const { status } = spawnSync("git", ["check-ignore", "--quiet", name], { cwd: folder, timeout: gitLimitMs });
  return status === isNotIgnored;
}
