// What a deleted object is still waiting for. Pure.
import { conditionOf, type JsonObject, stringsAt, textAt } from "@keelson/api";

const finalizerTexts: ReadonlyMap<string, string> = new Map([
  ["kubernetes.io/pvc-protection", "until no pod uses it"],
  ["kubernetes.io/pv-protection", "until no claim is bound to it"],
]);

/** `name` is the subject of the sentence. */
export function describeDeletion(name: string, object: JsonObject): string {
  const remaining = conditionOf(object, "NamespaceContentRemaining");
  const reasons = [
    ...stringsAt(object, "metadata", "finalizers").map(
      (finalizer) => finalizerTexts.get(finalizer) ?? `until the finalizer ${finalizer} is removed`,
    ),
    ...(textAt(remaining, "status") === "True" ? [`until it is empty (${textAt(remaining, "message")})`] : []),
  ];
  return `${name} is being deleted${reasons.length === 0 ? "" : `, and stays ${reasons.join(" and ")}`}`;
}
