// Finds an object's name or DNS name in the texts of other objects: their fields, arguments, annotations and Warning
// Events. A mention is the weakest kind of reference, and the only one that needs no convention.
import type { Cluster } from "../cluster/cluster.ts";
import { warningsOf } from "../cluster/events.ts";
import { type Found, isCustom, isResource, type ObjectRef } from "../cluster/object-ref.ts";
import { membersOf } from "./field-references.ts";

/** A text of an object, and the field that has it. The path of an Event's message is `events`. */
export type Passage = { readonly path: string; readonly text: string };

/** Labels and the marks of deployment tools repeat an application's name, which its objects often have too. */
const bookkeeping =
  /^(?:labels|matchLabels|matchExpressions|selector|image|openAPIV3Schema|caBundle|binaryData)$|^meta\.helm\.sh\/|\/(?:tracking-id|last-applied-configuration)$/;
/** In a built-in object, these fields are typed references, or name something within the object. */
const typedFields =
  /^(?:name|namespace|key|path|(?:mount|sub)Path|(?:secret|claim|service)Name|serviceAccount(?:Name)?)$/;

/** The texts in which an object may name another. The values of a Secret are not among them. */
export function passagesOf(cluster: Cluster, found: Found): readonly Passage[] {
  const isBuiltin = !isCustom(found.ref);
  const isSecret = isResource(found.ref, "secrets");
  const isSkipped = (key: string, path: string): boolean => {
    if (key === path) return isSecret ? key !== "metadata" : /^(?:apiVersion|kind|status|binaryData)$/.test(key);
    if (path.startsWith("data.")) return false;
    if (path === `metadata.${key}`) return key !== "annotations";
    return bookkeeping.test(key) || (isBuiltin && typedFields.test(key));
  };
  return [
    ...membersOf(found.object, isSkipped).flatMap(({ path, value }) =>
      typeof value === "string" ? { path, text: value } : [],
    ),
    ...warningsOf(cluster, found).map(({ message }) => ({ path: "events", text: message })),
  ];
}

/** The words of a text. A name with dots or colons is several words. */
export function wordsOf(text: string): readonly string[] {
  return text.match(/[a-z0-9-]+/gi) ?? [];
}

/** Whether a text has this name, and not only as a part of a longer word. */
export function hasName(text: string, name: string): boolean {
  if (name === "") return false;
  for (let at = text.indexOf(name); at >= 0; at = text.indexOf(name, at + 1))
    if (!/[a-z0-9-]/i.test(text.charAt(at - 1) + text.charAt(at + name.length))) return true;
  return false;
}

/** The passage in which `user` names an object, if there is one. */
export function mentionOf(cluster: Cluster, user: Found, ref: ObjectRef): Passage | undefined {
  const passages = cluster.once(user, "passages", () => passagesOf(cluster, user));
  const qualified = [`${ref.namespace}/${ref.name}`, `${ref.name}.${ref.namespace}`, `${ref.namespace}-${ref.name}`];
  const full = passages.find(({ text }) => ref.namespace !== "" && qualified.some((name) => hasName(text, name)));
  if (full !== undefined) return full;
  const bare = passages.find(({ text }) => hasName(text, ref.name));
  const { namespace } = user.ref;
  if (bare === undefined || namespace === ref.namespace || namespace === "" || ref.namespace === "") return bare;
  if (passages.some(({ text }) => hasName(text, ref.namespace))) return bare;
  // In another namespace, a name means that namespace's own object if it has one, and a plain word means nothing.
  return /[.-]/.test(ref.name) && cluster.peek({ ...ref, namespace }) === undefined ? bare : undefined;
}
