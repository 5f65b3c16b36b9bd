// Merges PodPresets into a pod: environment variables and volume mounts into every container, and volumes into the pod.
import { jsonEqual, type JsonObject, type KubeObject, objectAt, objectsAt, stringAt } from "@keelson/api";
import { withField } from "@keelson/rest";

export type PresetResult =
  | { readonly ok: true; readonly pod: KubeObject }
  | { readonly ok: false; readonly conflicts: readonly string[] };

export const presetAnnotationPrefix = "podpreset.admission.kubernetes.io";

/** The fields that identify an entry of each list. An entry of `envFrom` has no identity, and is added unless it is there. */
const identities = { volumes: ["name"], env: ["name"], envFrom: [], volumeMounts: ["name", "mountPath"] } as const;

/** All or nothing: one conflict leaves the pod as it is. Applying the presets again changes nothing. */
export function applyPodPresets(pod: KubeObject, presets: readonly KubeObject[]): PresetResult {
  const conflicts = new Set<string>();
  const merged = (owner: JsonObject, list: keyof typeof identities): JsonObject => {
    const entries = [...objectsAt(owner, list)];
    for (const preset of presets)
      for (const entry of objectsAt(preset, "spec", list)) {
        if (entries.some((other) => jsonEqual(other, entry))) continue;
        const field = identities[list].find((name) => entries.some((other) => other[name] === entry[name]));
        if (field === undefined) entries.push(entry);
        else
          conflicts.add(`${preset.metadata.name} has another entry of ${list} with ${field} ${stringAt(entry, field)}`);
      }
    return entries.length === 0 ? {} : { [list]: entries };
  };
  const spec = objectAt(pod, "spec");
  const containers = (list: string): JsonObject => {
    const all = objectsAt(spec, list).map((one) => ({
      ...one,
      ...merged(one, "env"),
      ...merged(one, "envFrom"),
      ...merged(one, "volumeMounts"),
    }));
    return all.length === 0 ? {} : { [list]: all };
  };
  const next = { ...spec, ...merged(spec, "volumes"), ...containers("initContainers"), ...containers("containers") };
  if (conflicts.size > 0) return { ok: false, conflicts: [...conflicts] };
  const annotations = { ...pod.metadata.annotations };
  for (const { metadata } of presets)
    annotations[`${presetAnnotationPrefix}/podpreset-${metadata.name}`] = metadata.resourceVersion ?? "";
  return { ok: true, pod: { ...withField(pod, "spec", next), metadata: { ...pod.metadata, annotations } } };
}
