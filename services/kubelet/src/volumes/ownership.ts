// Applies `fsGroup`, the group that can use a volume whichever user the containers run as.
import type { FileFacts, FileTree } from "@keelson/ports";

export type GroupOwnership = {
  readonly gid: number;
  /** With `OnRootMismatch`, nothing is changed if the volume's root directory is already correct. */
  readonly policy: string;
};

/** Recursively gives the group ownership and read-write access; new files inherit the group. */
export async function applyFsGroup(files: FileTree, directory: string, { gid, policy }: GroupOwnership): Promise<void> {
  const root = await files.look(directory);
  if (root === undefined || (policy === "OnRootMismatch" && hasFsGroup(root, gid))) return;
  // Children first, so that a correct root directory implies that everything in it is done.
  const visit = async (path: string, facts: FileFacts): Promise<void> => {
    if (facts.kind === "directory")
      for (const name of await files.list(path)) {
        const inside = await files.look(`${path}/${name}`);
        if (inside !== undefined) await visit(`${path}/${name}`, inside);
      }
    await files.change(path, { gid, mode: facts.mode | groupBits(facts) });
  };
  await visit(directory, root);
}

function hasFsGroup(facts: FileFacts, gid: number): boolean {
  return facts.gid === gid && (facts.mode & groupBits(facts)) === groupBits(facts);
}

function groupBits({ kind }: FileFacts): number {
  return kind === "directory" ? 0o2770 : 0o660;
}
