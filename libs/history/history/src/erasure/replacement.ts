// The value with which the store overwrites an erased version. An API server of any release reads it as a version whose
// contents are lost. It also notes what a repeated erasure can no longer read from the version itself.
import { decodeStored, type JsonObject, textAt } from "@keelson/api";
import { utf8 } from "@keelson/base";
import type { ObjectRef } from "@keelson/findings/object-ref";
import { forgottenAnnotation } from "../lost-version.ts";

const rootAnnotation = "history.keelson.io/forgotten-with";
const nodesAnnotation = "history.keelson.io/nodes";

export type ErasureNote = {
  /** The key of the object that the user named, if this one was erased because it belonged to that one. */
  readonly root: string;
  /** The nodes on which a pod of this name ran. */
  readonly nodes: readonly string[];
};

/** `version` is any version of the object, for its kind. */
export function replacementOf(ref: ObjectRef, version: JsonObject, { root, nodes }: ErasureNote): Uint8Array {
  const annotations = {
    [forgottenAnnotation]: "true",
    ...(root !== "" && { [rootAnnotation]: root }),
    ...(nodes.length > 0 && { [nodesAnnotation]: nodes.join() }),
  };
  const metadata = { name: ref.name, namespace: ref.namespace, annotations };
  return utf8(JSON.stringify({ kind: version["kind"], apiVersion: version["apiVersion"], metadata }));
}

export function noteIn(replacement: Uint8Array): ErasureNote {
  const stored = decodeStored(replacement);
  const read = (name: string): string => (stored.ok ? textAt(stored.object, "metadata", "annotations", name) : "");
  return { root: read(rootAnnotation), nodes: read(nodesAnnotation).match(/[^,]+/g) ?? [] };
}
