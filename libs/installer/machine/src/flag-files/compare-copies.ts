// Compares the copies that machines have of the files that flags name: which one a machine gets when it begins to use a
// flag, and when its copy is a problem. Pure.
import type { Problem } from "../problem.ts";
import type { MachineRole } from "../settings/machine-settings.ts";
import { encryptionFlag, isFlagOfRole } from "./file-flags.ts";
import type { FileContents, FileDigest, FlagFile } from "./find-files.ts";

/** What one store member's machine has. `contents` is absent where only the digests that it published are known. */
export type MachineCopies = {
  readonly name: string;
  readonly role: MachineRole;
  readonly files: readonly FileDigest[];
  readonly contents?: FileContents;
};

/** `obstacles` are sentences. With any, the machine would run with other files than the cluster. */
export type Choice = { readonly contents: FileContents; readonly obstacles: readonly string[] };

/**
 * Chooses what to write on a machine that begins to use the flags of `own`. Where other machines have a flag with the same
 * path, their copy is the cluster's. `digestAt` looks at this machine's disk, and is empty for a missing file.
 */
export function chooseCopies(
  own: readonly FileDigest[],
  others: readonly MachineCopies[],
  digestAt: (path: string) => string,
): Choice {
  const contents = new Map<string, Buffer>();
  const obstacles: string[] = [];
  for (const [flag, [named]] of Map.groupBy(own, (file) => file.flag)) {
    const holders = others.filter(({ files }) =>
      files.some((file) => file.flag === flag && file.path === named?.path && file.digest !== ""),
    );
    const variants = Map.groupBy(holders, (holder) => variantOf(holder.files, flag));
    if (variants.size > 1) {
      const groups = [...variants.values()].map(namesOf).join(" and on ");
      obstacles.push(`the files of ${flag} differ on ${groups}; keelson status --all says how to make them equal`);
      continue;
    }
    const source = holders.find((holder) => holder.contents !== undefined) ?? holders[0];
    for (const { path, digest, mayDiffer } of source?.files.filter((file) => file.flag === flag) ?? []) {
      const present = digestAt(path);
      if (digest === "" || present === digest || (mayDiffer && present !== "")) continue;
      const content = source?.contents?.get(path);
      if (content !== undefined) contents.set(path, content);
      else obstacles.push(`${path} (${flag}) is not as on ${source?.name}, which cannot send it; copy it from there`);
    }
  }
  return { contents, obstacles };
}

/** A machine is at fault unless most of the machines that run the process, itself included, have what it has. */
export function checkCopies(
  own: MachineCopies & { readonly files: readonly FlagFile[] },
  others: readonly MachineCopies[],
): readonly Problem[] {
  const problems: Problem[] = [];
  for (const flag of new Set([own, ...others].flatMap(({ files }) => files.map((file) => file.flag)))) {
    if (!isFlagOfRole(flag, own.role)) continue;
    const unreadable = own.files.filter((file: FlagFile) => file.flag === flag).find(isUnreadable);
    const peers = others.filter(({ role }) => isFlagOfRole(flag, role));
    const differing = peers.filter((peer) => variantOf(peer.files, flag) !== variantOf(own.files, flag));
    if (unreadable !== undefined) problems.push(unreadableProblem(unreadable));
    else if (differing.length > 0 && 2 * differing.length > peers.length)
      problems.push(differenceProblem(flag, own, differing));
  }
  return problems;
}

function isUnreadable(file: FlagFile): file is FlagFile & { readonly reason: string } {
  return file.content === undefined;
}

/** Two machines have equal variants if they have the same files for the flag, apart from those that may differ. */
export function variantOf(files: readonly FileDigest[], flag: string): string {
  return JSON.stringify(sharedFilesOf(files, flag).map(({ path, digest }) => [path, digest]));
}

function sharedFilesOf(files: readonly FileDigest[], flag: string): readonly FileDigest[] {
  return files.filter((file) => file.flag === flag && !file.mayDiffer);
}

function unreadableProblem({ flag, path, reason }: FileDigest & { readonly reason: string }): Problem {
  return {
    check: "FlagFiles",
    message: `${path}, which ${flag} needs, ${reason}, so the process cannot start again and backups lack the file`,
    remedy: "Put the file back, or copy it from another control plane.",
  };
}

function differenceProblem(flag: string, own: MachineCopies, differing: readonly MachineCopies[]): Problem {
  const ours = sharedFilesOf(own.files, flag);
  const theirs = sharedFilesOf(differing[0]?.files ?? [], flag);
  const changed = ours.find(({ path, digest }) => !theirs.some((file) => file.path === path && file.digest === digest));
  const names = namesOf(differing);
  const difference =
    ours.length === 0
      ? `${flag} is set on ${names}, but not here`
      : theirs.length === 0
        ? `${flag} is set here, but not on ${names}`
        : `${(changed ?? ours[0])?.path} (${flag}) differs from the copy on ${names}`;
  const isEncryption = flag === encryptionFlag;
  const preparation = isEncryption ? "Gather the keys of all copies in one file. Then, on its" : "On the right copy's";
  return {
    check: "FlagFiles",
    message: isEncryption ? `${difference}, so one API server may write Secrets that another cannot read` : difference,
    remedy: `${preparation} control plane, send it to all:\n    keelson reconfigure --all --extra-args ${flag}=${(ours[0] ?? theirs[0])?.path}`,
  };
}

function namesOf(machines: readonly MachineCopies[]): string {
  return machines
    .map(({ name }) => name)
    .toSorted()
    .join(", ");
}
