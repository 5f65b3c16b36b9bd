// Lists the files and symbolic links of a tar file, without reading their contents.
import { scanTar } from "@keelson/base";
import { tarMembersMax, tarNameBytesMax } from "./limits.ts";

export type TarMember =
  | { readonly kind: "file"; readonly offset: number; readonly size: number }
  | { readonly kind: "symlink"; readonly target: string };

export type TarSource = {
  readonly size: number;
  readonly read: (offset: number, length: number) => Promise<Buffer>;
};

/** By normalized path; a later member replaces an earlier one. Undefined unless it is a complete tar file. */
export async function tarMembers({ size, read }: TarSource): Promise<Map<string, TarMember> | undefined> {
  const scan = scanTar(size, { membersMax: tarMembersMax, nameBytesMax: tarNameBytesMax });
  let step = scan.next();
  while (step.done !== true) step = scan.next(await read(step.value.offset, step.value.length));
  if (step.value === undefined) return undefined;
  const members = new Map<string, TarMember>();
  for (const [path, member] of step.value) if (member.kind !== "directory") members.set(path, member);
  return members;
}
