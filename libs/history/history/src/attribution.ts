// Why a change was made, as far as the caller may know. For most changes that takes neither of the object's versions.
import { type JsonObject, textAt } from "@keelson/api";
import { describeChange } from "./describe-change.ts";
import { gitOpsOriginOf } from "./gitops/origin.ts";
import type { GitOpsOrigin } from "./gitops/tool.ts";
import type { LoadedChange, Reader } from "./reader.ts";

export type Attribution = {
  /** Set if Flux or Argo CD made the change, and the caller may read the application. */
  readonly gitOps: GitOpsOrigin | undefined;
  /** The revision that the writer said it reacted to, if it is kept and the caller may read it. */
  readonly parent: number | undefined;
  /** The writer's stated reason; empty when it gave none. */
  readonly because: string;
  /** The change deleted a pod, or began to, for an Eviction. */
  readonly isEviction: boolean;
};

/** A reason can name the object that the writer reacted to, so a caller that may not read the parent gets neither. */
export async function attributionOf(reader: Reader, loaded: LoadedChange): Promise<Attribution> {
  const { row, cause } = loaded;
  const isEviction =
    cause.subresource === "eviction" &&
    /^(?:deleted|requested its deletion)$/.test(describeChange(loaded.before, loaded.after).text);
  // This comes first: the parent may be the application, which `get` covers only once its name is known.
  const gitOps = await gitOpsOriginOf(reader, loaded);
  const parent = reader.index.parentOf(row);
  const isCauseVisible =
    cause.parent === undefined || (await (parent === undefined ? reader.mayReadEverything() : reader.maySee(parent)));
  if (!isCauseVisible) return { gitOps, parent: undefined, because: "", isEviction };
  const because = cause.why ?? (isEviction ? (cause.command ?? "") : await newChangeCause(reader, loaded));
  return { gitOps, parent: parent?.revision, because, isEviction };
}

/** The annotation in which people record a reason, if this change set it. It may repeat a value that is hidden. */
async function newChangeCause(reader: Reader, loaded: LoadedChange): Promise<string> {
  if (changeCauseIn(loaded.after) === "") return "";
  const { before, after } = await reader.present(loaded.row.ref, loaded);
  return changeCauseIn(after) === changeCauseIn(before) ? "" : changeCauseIn(after);
}

function changeCauseIn(object: JsonObject | undefined): string {
  return textAt(object, "metadata", "annotations", "kubernetes.io/change-cause");
}
