// PodPreset: adds the environment and volumes of matching presets to a new pod. Upstream removed it in 1.20. The kind is
// a custom resource here, which bootstrap/pod-preset-definition.ts defines.
import { applyPodPresets, presetAnnotationPrefix } from "@keelson/admission";
import {
  childAt,
  formatTime,
  type KubeObject,
  type LabelSelector,
  labelsMatch,
  mirrorAnnotation,
  objectAt,
  objectsAt,
  shape,
  strategyOf,
} from "@keelson/api";
import { crc32c, utf8 } from "@keelson/base";
import { expectedOf } from "../request/body.ts";
import { ensure, type SystemWriteParts } from "../storage/system-writes.ts";
import { type AdmissionPlugin, type AdmissionRequest, isCore, unchanged } from "./admission.ts";

export function podPreset(parts: SystemWriteParts): AdmissionPlugin {
  return {
    name: "PodPreset",
    mutate: async (request) => {
      if (request.operation !== "CREATE" || !isCore(request, "pods")) return unchanged(request);
      const { annotations = {}, labels = {} } = request.object.metadata;
      if (annotations[`${presetAnnotationPrefix}/exclude`] === "true" || mirrorAnnotation in annotations)
        return unchanged(request);
      const matching = parts.objects
        .cachedBelow(`/registry/settings.k8s.io/podpresets/${request.namespace}/`)
        .filter((preset) => labelsMatch(objectAt(preset, "spec", "selector") as LabelSelector, labels));
      if (matching.length === 0) return unchanged(request);
      const presets = matching.map((preset) => defaulted(request, preset));
      const malformed = presets.filter((preset) => typeof preset === "string");
      const result = applyPodPresets(
        request.object,
        presets.filter((preset) => typeof preset !== "string"),
      );
      if (result.ok && malformed.length === 0) return { ok: true, value: result.pod };
      const message = `no PodPreset was applied: ${[...malformed, ...(result.ok ? [] : result.conflicts)].join("; ")}`;
      if (!request.warnings.includes(message)) request.warnings.push(message);
      if (!request.dryRun) for (const preset of matching) await recordEvent(parts, preset, message, request.auditId);
      return unchanged(request);
    },
  };
}

/** Decodes and defaults the preset's entries as parts of a pod, so that they compare with the pod's. Text if that fails. */
function defaulted({ kind }: AdmissionRequest, preset: KubeObject): KubeObject | string {
  const { volumes, env, envFrom, volumeMounts } = objectAt(preset, "spec");
  const container = { env: env ?? [], envFrom: envFrom ?? [], volumeMounts: volumeMounts ?? [] };
  const pod = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {},
    spec: { volumes: volumes ?? [], containers: [container] },
  };
  const shaped = shape(pod, [], { expected: expectedOf(kind, undefined), fieldValidation: "Strict" });
  if (!shaped.ok) return `${preset.metadata.name} is invalid: ${shaped.status.message}`;
  const spec = childAt(strategyOf(kind).defaults(shaped.object), "spec");
  return { ...preset, spec: { ...objectsAt(spec, "containers")[0], volumes: objectsAt(spec, "volumes") } };
}

/** On the preset, because the pod may have no name yet. One Event per message, however many pods have the conflict. */
function recordEvent(parts: SystemWriteParts, preset: KubeObject, message: string, auditId?: string): Promise<void> {
  const { namespace = "", name = "", uid = "" } = preset.metadata;
  const eventName = `podpreset.${crc32c(utf8(`${uid} ${message}`)).toString(16)}`;
  const now = formatTime(parts.world.clock.wallMs());
  const event = {
    apiVersion: "v1",
    kind: "Event",
    metadata: { namespace, name: eventName },
    involvedObject: { apiVersion: "settings.k8s.io/v1alpha1", kind: "PodPreset", namespace, name, uid },
    type: "Warning",
    reason: "PodPresetConflict",
    message: message.slice(0, 1_024),
    source: { component: "podpreset-admission" },
    count: 1,
    firstTimestamp: now,
    lastTimestamp: now,
  };
  return ensure(parts, `/registry/events/${namespace}/${eventName}`, event, auditId);
}
