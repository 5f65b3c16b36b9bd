// Why a pod is not scheduled, does not start or is not ready.
import type { JsonObject, JsonValue } from "@keelson/api";
import { childrenOf, type Path, valueAt } from "../diff/path.ts";
import { conditionOf, fieldAt, listAt, textAt } from "../json.ts";
import { relatedObjectsMax } from "../limits.ts";
import { builtinRef, type ObjectRef } from "../object-ref.ts";
import { uidOf } from "../owners.ts";
import { latestWarning } from "../queries/events.ts";
import type { Found } from "../reader.ts";
import { taintWaits } from "./node.ts";
import { isPodHealthy, problemsOf } from "./related.ts";
import { descendTo, ifMissing, type Wait, wait, type WaitContext, type WaitRule, whoSet } from "./wait.ts";

export const podWaits: WaitRule = async (context, found) => {
  const { ref, object } = found;
  if (isPodHealthy(object)) return [];
  const node = textAt(object, "spec", "nodeName");
  if (node === "") return [await schedulingWait(context, found)];
  const nodeRef = builtinRef("nodes", "", node);
  const nodeObject = await context.reader.get(nodeRef);
  if (nodeObject !== undefined && textAt(conditionOf(nodeObject, "Ready"), "status") !== "True")
    return [wait(ref, "is on a node that is not ready", { waits: await descendTo(context, nodeRef) })];
  if (textAt(object, "status", "reason") !== "")
    return [wait(ref, `has failed: ${textAt(object, "status", "reason")}: ${textAt(object, "status", "message")}`)];
  return [await containerWait(context, found)];
};

async function schedulingWait(context: WaitContext, found: Found): Promise<Wait> {
  const { reader } = context;
  const { ref, object } = found;
  const blamed = async (message: string, path: Path): Promise<Wait> =>
    wait(ref, message, { change: await whoSet(reader, found, path) });
  const gates = listAt(object, "spec", "schedulingGates").map((gate) => textAt(gate, "name"));
  if (gates.length > 0)
    return blamed(`is held by the scheduling gate ${gates.join(", ")}`, ["spec", "schedulingGates"]);
  const answer = textAt(conditionOf(object, "PodScheduled"), "message");
  if (answer === "")
    return blamed(`waits for the scheduler ${textAt(object, "spec", "schedulerName")}`, ["spec", "schedulerName"]);
  const message = `cannot be scheduled: ${answer}`;
  const claims = await referenceWaits(context, found, "persistentvolumeclaims");
  if (/persistentvolume|persistent volume/i.test(answer) && claims.length > 0)
    return wait(ref, message, { waits: claims });
  const field = constraints.find(([words]) => words.test(answer))?.[1](object);
  if (field !== undefined) return blamed(message, field);
  const nodes = await reader.list(builtinRef("nodes", "", ""), relatedObjectsMax);
  const waits = await problemsOf({ reader, descend: (node) => taintWaits(context, node) }, nodes);
  return wait(ref, message, { waits });
}

/** The scheduler's words for a constraint, and the field of the pod that sets it. */
const constraints: readonly (readonly [RegExp, (pod: JsonObject) => Path])[] = [
  [/Insufficient /, (pod) => [...requestingContainer(pod), "resources"]],
  [/node affinity\/selector/, (pod) => ["spec", fieldAt(pod, "spec", "nodeSelector") ? "nodeSelector" : "affinity"]],
  [/affinity rules/, () => ["spec", "affinity"]],
  [/topology spread/, () => ["spec", "topologySpreadConstraints"]],
];

/** The first container that requests anything. */
function requestingContainer(pod: JsonObject): Path {
  const containers = listAt(pod, "spec", "containers");
  const requesting = containers.find((container) => fieldAt(container, "resources", "requests") !== undefined);
  return ["spec", "containers", { key: "name", value: textAt(requesting ?? containers[0], "name") }];
}

async function containerWait(context: WaitContext, found: Found): Promise<Wait> {
  const { reader } = context;
  const { ref, object } = found;
  const container = firstUnready(object);
  const warning = (): Promise<string> => latestWarning(reader, ref, uidOf(object));
  if (
    container === undefined ||
    /^(?:ContainerCreating|PodInitializing|CreateContainerConfigError)$/.test(container.reason)
  ) {
    const detail = container?.message || textAt(conditionOf(object, "Ready"), "message");
    const waits = await referenceWaits(context, found);
    return wait(ref, `has not started${colon(container?.message || (await warning()) || detail)}`, { waits });
  }
  const { name, path, reason, message, status } = container;
  const blamed = async (text: string, ...field: readonly string[]): Promise<Wait> =>
    wait(ref, text, { change: await whoSet(reader, found, [...path, ...field]) });
  if (/Image/.test(reason))
    return blamed(
      `cannot pull the image ${textAt(valueAt(object, path), "image")} (${reason})${colon(innermost(message))}`,
      "image",
    );
  const exit =
    fieldAt(status, "state", "terminated") ?? (reason === "" ? undefined : fieldAt(status, "lastState", "terminated"));
  if (textAt(exit, "reason") === "OOMKilled") return blamed(`container ${name} ran out of memory`, "resources");
  if (exit !== undefined)
    return blamed(
      `container ${name} exited with code ${textAt(exit, "exitCode")}${reason === "" ? "" : ` (${reason})`}`,
    );
  return blamed(
    `container ${name} is not ready${colon(reason === "" ? await warning() : `${reason}${colon(message)}`)}`,
  );
}

/** containerd's error without the kubelet's and its own wrapping. */
function innermost(message: string): string {
  return message.replace(/^[^]*failed to resolve reference "[^"]*": /, "");
}

function colon(detail: string): string {
  return detail === "" ? "" : `: ${detail}`;
}

type Unready = Record<"name" | "reason" | "message", string> & { readonly path: Path; readonly status: JsonValue };

function firstUnready(pod: JsonObject): Unready | undefined {
  for (const [list, statuses] of [
    ["initContainers", "initContainerStatuses"],
    ["containers", "containerStatuses"],
  ] as const) {
    const status = listAt(pod, "status", statuses).find(
      (one) => fieldAt(one, "ready") !== true && textAt(one, "state", "terminated", "exitCode") !== "0",
    );
    if (status === undefined) continue;
    const [name, waiting] = [textAt(status, "name"), fieldAt(status, "state", "waiting")];
    const path = ["spec", list, { key: "name", value: name }];
    return { name, path, status, reason: textAt(waiting, "reason"), message: textAt(waiting, "message") };
  }
  return undefined;
}

/** Fields of a pod that name another object, with that object's resource. */
const referenceFields: ReadonlyMap<string, string> = new Map([
  ["persistentVolumeClaim", "persistentvolumeclaims"],
  ["configMap", "configmaps"],
  ["configMapRef", "configmaps"],
  ["configMapKeyRef", "configmaps"],
  ["secret", "secrets"],
  ["secretRef", "secrets"],
  ["secretKeyRef", "secrets"],
]);

export type Reference = { readonly ref: ObjectRef; readonly path: Path };

/** The claims, ConfigMaps and Secrets that a pod cannot start without. */
export function referencesOf({ ref, object }: Found): readonly Reference[] {
  const visit = (value: JsonValue | undefined, path: Path): Reference[] =>
    childrenOf(value).flatMap(([step, inner]) => {
      const resource = typeof step === "string" ? referenceFields.get(step) : undefined;
      if (resource === undefined) return visit(inner, [...path, step]);
      const name = textAt(inner, "claimName") || textAt(inner, "secretName") || textAt(inner, "name");
      return fieldAt(inner, "optional") === true
        ? []
        : { ref: builtinRef(resource, ref.namespace, name), path: [...path, step] };
    });
  return visit(fieldAt(object, "spec"), ["spec"]);
}

async function referenceWaits(context: WaitContext, pod: Found, resource?: string): Promise<readonly Wait[]> {
  const waits = new Map<string, Wait>();
  for (const { ref, path } of referencesOf(pod)) {
    if (resource !== undefined && ref.resource !== resource) continue;
    const problems = [...(await ifMissing(context.reader, ref, pod, path)), ...(await descendTo(context, ref))];
    for (const problem of problems) waits.set(problem.object, problem);
  }
  return [...waits.values()];
}
