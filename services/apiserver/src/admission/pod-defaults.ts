// DefaultTolerationSeconds and Priority for pods, TaintNodesByCondition for nodes.
import { childAt, forbidden, type JsonObject, numberAt, objectAt, objectsAt, stringAt } from "@keelson/api";
import { withField } from "@keelson/rest";
import type { Lookup } from "../storage/lookup.ts";
import { type AdmissionPlugin, isCore, unchanged } from "./admission.ts";

/** Seconds for which a pod stays on a node that is not ready or unreachable, unless it says otherwise. */
export type DefaultTolerations = { readonly notReadySeconds: number; readonly unreachableSeconds: number };

export function defaultTolerationSeconds({ notReadySeconds, unreachableSeconds }: DefaultTolerations): AdmissionPlugin {
  const defaults = Object.entries({
    "node.kubernetes.io/not-ready": notReadySeconds,
    "node.kubernetes.io/unreachable": unreachableSeconds,
  }).map(([key, tolerationSeconds]) => ({ key, operator: "Exists", effect: "NoExecute", tolerationSeconds }));
  return {
    name: "DefaultTolerationSeconds",
    mutate: (request) => {
      if (request.operation === "DELETE" || !isCore(request, "pods")) return unchanged(request);
      const spec = objectAt(request.object, "spec");
      const tolerations = objectsAt(spec, "tolerations");
      const covered = (taint: string): boolean =>
        tolerations.some(
          (toleration) =>
            ["", taint].includes(stringAt(toleration, "key")) &&
            ["", "NoExecute"].includes(stringAt(toleration, "effect")),
        );
      const more = defaults.filter(({ key }) => !covered(key));
      if (more.length === 0) return unchanged(request);
      return {
        ok: true,
        value: withField(request.object, "spec", { ...spec, tolerations: [...tolerations, ...more] }),
      };
    },
  };
}

/** Resolves priorityClassName into a number that the scheduler can compare. */
export function priority(lookup: Lookup): AdmissionPlugin {
  return {
    name: "Priority",
    mutate: async (request) => {
      if (!isCore(request, "pods") || request.operation === "DELETE") return unchanged(request);
      const spec = objectAt(request.object, "spec");
      if (request.operation === "UPDATE") {
        const old = childAt(request.old, "spec");
        const kept: JsonObject = { ...pick(old, ["priority", "preemptionPolicy"]), ...spec };
        return { ok: true, value: withField(request.object, "spec", kept) };
      }
      const name = stringAt(spec, "priorityClassName");
      const found = name === "" ? globalDefault(lookup) : await lookup.get(`/registry/priorityclasses/${name}`);
      if (name !== "" && found === undefined) {
        return {
          ok: false,
          status: forbidden(request.kind, request.name, `no PriorityClass with name ${name} was found`),
        };
      }
      const value = numberAt(found, "value") ?? 0;
      const given = numberAt(spec, "priority");
      if (given !== undefined && given !== value) {
        const why = `the integer value of priority (${given}) must not be provided in pod spec; priority admission controller computed ${value} from the given PriorityClass name`;
        return { ok: false, status: forbidden(request.kind, request.name, why) };
      }
      const policy = stringAt(found, "preemptionPolicy") || "PreemptLowerPriority";
      if (spec["preemptionPolicy"] !== undefined && spec["preemptionPolicy"] !== policy) {
        const why = `the string value of PreemptionPolicy (${stringAt(spec, "preemptionPolicy")}) must not be provided in pod spec; priority admission controller computed ${policy} from the given PriorityClass name`;
        return { ok: false, status: forbidden(request.kind, request.name, why) };
      }
      const next: JsonObject = {
        ...spec,
        ...(found === undefined ? {} : { priorityClassName: stringAt(found, "metadata", "name") }),
        priority: value,
        preemptionPolicy: policy,
      };
      return { ok: true, value: withField(request.object, "spec", next) };
    },
  };
}

function globalDefault(lookup: Lookup): ReturnType<Lookup["all"]>[number] | undefined {
  return lookup
    .all("priorityclasses")
    .filter((object) => object["globalDefault"] === true)
    .sort((a, b) => (numberAt(a, "value") ?? 0) - (numberAt(b, "value") ?? 0))[0];
}

function pick(object: JsonObject | undefined, names: readonly string[]): JsonObject {
  const picked: Record<string, JsonObject[keyof JsonObject]> = {};
  for (const name of names) if (object?.[name] !== undefined) picked[name] = object[name];
  return picked;
}

/** Taints a new node, so that no pods are scheduled to it until it reports Ready. */
export const taintNodesByCondition: AdmissionPlugin = {
  name: "TaintNodesByCondition",
  mutate: (request) => {
    if (request.operation !== "CREATE" || !isCore(request, "nodes")) return unchanged(request);
    const spec = objectAt(request.object, "spec");
    const taints = objectsAt(spec, "taints");
    if (
      taints.some(
        (taint) =>
          stringAt(taint, "key") === "node.kubernetes.io/not-ready" && stringAt(taint, "effect") === "NoSchedule",
      )
    )
      return unchanged(request);
    const taint = { key: "node.kubernetes.io/not-ready", effect: "NoSchedule" };
    return { ok: true, value: withField(request.object, "spec", { ...spec, taints: [...taints, taint] }) };
  },
};
