// Finds the files that flags name which a standby has to get from the control planes. Pure.
import { variantOf } from "../flag-files/compare-copies.ts";
import { encryptionFlag } from "../flag-files/file-flags.ts";
import type { FileDigest } from "../flag-files/find-files.ts";
import type { ControlPlaneCopies } from "./replica.ts";

export type OutdatedFlag = {
  readonly flag: string;
  /** The file that the flag itself names. */
  readonly path: string;
  /** The control planes that agree on the flag's files. */
  readonly holders: readonly ControlPlaneCopies[];
};

/**
 * Returns the flags whose files are the same on most control planes, and not on the standby. A flag that the standby lacks
 * may need others to work, so it is left out. The exception is the encryption configuration, without which data are lost.
 */
export function outdatedFlags(
  own: readonly FileDigest[],
  controlPlanes: readonly ControlPlaneCopies[],
): readonly OutdatedFlag[] {
  const flags = new Set(controlPlanes.flatMap(({ files }) => files.map(({ flag }) => flag)));
  return [...flags].flatMap((flag) => {
    const variants = Map.groupBy(controlPlanes, ({ files }) => variantOf(files, flag));
    const [variant, holders = []] = [...variants].find(([, some]) => 2 * some.length > controlPlanes.length) ?? [];
    const theirs = holders[0]?.files.filter((file) => file.flag === flag) ?? [];
    const path = theirs[0]?.path;
    if (path === undefined || variant === variantOf(own, flag) || theirs.some(({ digest }) => digest === "")) return [];
    const isOwnFlag = own.find((file) => file.flag === flag)?.path === path;
    return isOwnFlag || flag === encryptionFlag ? { flag, path, holders } : [];
  });
}
