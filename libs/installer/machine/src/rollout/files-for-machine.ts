// Which files `keelson reconfigure --all` distributes, and which of them one machine may get. Some hold keys, so a machine
// learns nothing of a file, not even its digest, unless it runs the process that reads it.
import { AppError } from "@keelson/base";
import { readExtraArgs } from "@keelson/components";
import type { Member, ChangeRequest, Target } from "@keelson/lifecycle";
import { isFlagOfRole, valueOfFlag } from "../flag-files/file-flags.ts";
import { type FileDigest, findFlagFiles, type FlagFile } from "../flag-files/find-files.ts";
import type { MachineRole } from "../settings/machine-settings.ts";

/** Returns this machine's copies of the files that the items of `--extra-args` name. Throws AppError `cli.usage`. */
export function filesToDistribute(extraArgs: readonly string[]): readonly FlagFile[] {
  const { cluster, machine } = readExtraArgs(extraArgs);
  const named = findFlagFiles({ ...cluster, ...machine });
  for (const file of named) {
    // Each node may have its own file for a kubelet's flag.
    if (file.content !== undefined || valueOfFlag(cluster, file.flag) === undefined) continue;
    const text = `${file.path}, which ${file.flag} names, ${file.reason}: all machines get this one's copy`;
    throw new AppError("cli.usage", `${text}. Nothing was changed`);
  }
  return named.filter(({ content }) => content !== undefined);
}

/** A machine has a role with a store member only if the store lists both its name and its address. */
export function roleAmong(members: readonly Member[], { name, address }: Target): MachineRole {
  const member = members.find((one) => one.name === name && one.address === address);
  if (member === undefined) return "worker";
  return member.isStoreOnly === true ? "store" : "control-plane";
}

export function withFilesOfRole(request: ChangeRequest, role: MachineRole): ChangeRequest {
  const { change } = request;
  if (change.kind !== "reconfigure") return request;
  const files = (change.files ?? []).filter(({ flag }) => isFlagOfRole(flag, role));
  return { ...request, change: { ...change, files } };
}

/** `asked` is the machine's answer, which may be anything. It gets only what its request has `offered`. */
export function filesToSend(
  all: readonly FlagFile[],
  offered: readonly FileDigest[],
  asked: unknown,
): readonly FlagFile[] {
  const paths: readonly unknown[] = Array.isArray(asked) ? asked : [];
  return offered.flatMap(({ path, digest }) =>
    paths.includes(path) ? (all.find((file) => file.path === path && file.digest === digest) ?? []) : [],
  );
}
