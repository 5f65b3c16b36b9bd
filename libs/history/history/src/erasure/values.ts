// Picks the texts of an object that may be credentials, so that their copies can be found after an erasure.
import { type JsonObject, type JsonValue, lastAppliedAnnotation } from "@keelson/api";
import { decodeBase64Loose, text } from "@keelson/base";
import { isResource, type ResourceRef } from "@keelson/findings/object-ref";
import { childrenOf, type Path } from "../diff/path.ts";
import { isSecret } from "../presentation.ts";
import { isToolName } from "../secret-copies.ts";

/** True for Secrets and ConfigMaps. */
export function holdsData(ref: ResourceRef): boolean {
  return isSecret(ref) || isResource(ref, "configmaps");
}

/** Decoded, and without the white space around them. */
export function valuesOf(ref: ResourceRef, object: JsonObject | undefined): readonly string[] {
  const texts = [...plainTextsOf(ref, object)];
  const isWorkload = texts.some(([path]) => path.at(-1) === "image" && path.at(-3) === "containers");
  return texts.flatMap(([path, value]) => {
    if (path[0] === "metadata") return isOwnAnnotation(path) ? value.trim() : [];
    if (holdsData(ref)) return path.length === 2 ? value.trim() : [];
    if (isWorkload) return isContainerInput(path) ? value.replace(/^--?[\w.-]+=/, "").trim() : [];
    // The values of enumerations, such as `ClusterIP`, are everywhere.
    return path.length > 1 && path[0] !== "status" && !/^[A-Z][A-Za-z]*$/.test(value) ? value.trim() : [];
  });
}

function isOwnAnnotation([, part, name]: Path): boolean {
  if (part !== "annotations" || typeof name !== "string" || name === lastAppliedAnnotation) return false;
  return name === "kubernetes.io/change-cause" || !isToolName(name);
}

function isContainerInput(path: Path): boolean {
  const isVariable = path.at(-1) === "value" && path.at(-3) === "env";
  return isVariable || path.at(-2) === "args" || path.at(-2) === "command";
}

/** Every text of the object with its path. The base64 of a Secret or a ConfigMap is decoded. */
export function* plainTextsOf(
  ref: ResourceRef,
  object: JsonObject | undefined,
): IteratorObject<readonly [Path, string], undefined> {
  for (const [path, value] of textsOf(object, [])) yield [path, plainText(ref, path[0], value)];
}

/** `field` is the object's top-level field that has the text. */
export function plainText(ref: ResourceRef, field: unknown, value: string): string {
  const isEncoded = holdsData(ref) && field === (isSecret(ref) ? "data" : "binaryData");
  return isEncoded ? text(decodeBase64Loose(value) ?? new Uint8Array(0)) : value;
}

function* textsOf(value: JsonValue | undefined, path: Path): IteratorObject<readonly [Path, string], undefined> {
  if (typeof value === "string") yield [path, value];
  for (const [step, inner] of childrenOf(value)) yield* textsOf(inner, [...path, step]);
}
