// Binds a pod to a node, the only way to set spec.nodeName after creation. A second binding gets a conflict.
import {
  badRequest,
  childAt,
  conflict,
  dnsSubdomainProblems,
  type FailureStatus,
  formatTime,
  type KubeObject,
  objectAt,
  objectsAt,
  stringAt,
  successStatus,
} from "@keelson/api";
import { withField, withMeta } from "@keelson/rest";
import { type Answer, answerFailure, answerObject } from "../../../request/answer.ts";
import type { Action, ActionRequest } from "../../../rest/action.ts";
import { keyOfTarget, modifyOptions } from "../../../rest/target.ts";
import type { Modification, ObjectStore } from "../../../storage/object-store.ts";
import type { ApiserverWorld } from "../../../world.ts";

export type BindingParts = {
  readonly objects: ObjectStore;
  readonly world: Pick<ApiserverWorld, "clock">;
};

export const binding: Action<BindingParts> = {
  complete: (_parts, { context, object }) => {
    const problem = problemOf(object, context.info.name);
    return problem === undefined ? { ok: true, value: object } : { ok: false, status: badRequest(problem) };
  },
  run: bind,
};

/** The path of the legacy `bindings` resource has no name. */
function problemOf(object: KubeObject, nameInPath: string): string | undefined {
  const { name = "" } = object.metadata;
  const kind = stringAt(object, "target", "kind");
  if (nameInPath !== "" && name !== nameInPath) return "name in URL does not match name in Binding object";
  const node = stringAt(object, "target", "name");
  if (node === "") return "target.name: Required value";
  const [malformed] = dnsSubdomainProblems(node);
  if (malformed !== undefined) return `target.name: Invalid value: ${JSON.stringify(node)}: ${malformed}`;
  if (kind === "" || kind === "Node") return undefined;
  return `target.kind: Unsupported value: ${JSON.stringify(kind)}: supported values: "Node", "<empty>"`;
}

async function bind(parts: BindingParts, { context, kind: pods, object, options }: ActionRequest): Promise<Answer> {
  const { name = "" } = object.metadata;
  if (name === "") return answerFailure(badRequest("Name parameter required."));
  const target = { kind: pods, namespace: context.info.namespace, name };
  const node = stringAt(object, "target", "name");
  const bound = await parts.objects.modify(
    keyOfTarget(target),
    modifyOptions(parts.objects, context, target, options.dryRun),
    (stored): Modification => {
      const refused = refusal(stored.object, object, name);
      if (refused !== undefined) return { kind: "fail", status: refused };
      return { kind: "write", object: boundPod(stored.object, object, node, parts.world.clock.wallMs()) };
    },
  );
  return bound.ok ? answerObject({ ...successStatus(), code: 201 }, 201) : answerFailure(bound.status);
}

function refusal(pod: KubeObject, wanted: KubeObject, name: string): FailureStatus | undefined {
  const refuse = (why: string): FailureStatus => conflict({ group: "", resource: "pods/binding" }, name, why);
  const { uid, resourceVersion } = wanted.metadata;
  if (uid !== undefined && uid !== "" && uid !== pod.metadata.uid)
    return refuse(`Precondition failed: UID in precondition: ${uid}, UID in object meta: ${pod.metadata.uid ?? ""}`);
  if (resourceVersion !== undefined && resourceVersion !== "" && resourceVersion !== pod.metadata.resourceVersion)
    return refuse("the object has been modified; please apply your changes to the latest version and try again");
  if (pod.metadata.deletionTimestamp !== undefined && pod.metadata.deletionTimestamp !== null)
    return refuse(`pod ${name} is being deleted, cannot be assigned to a host`);
  const spec = childAt(pod, "spec");
  const current = stringAt(spec, "nodeName");
  if (current !== "") return refuse(`pod ${name} is already assigned to node ${JSON.stringify(current)}`);
  if (objectsAt(spec, "schedulingGates").length > 0) return refuse(`pod ${name} has non-empty .spec.schedulingGates`);
  return undefined;
}

function boundPod(pod: KubeObject, wanted: KubeObject, node: string, nowMs: number): KubeObject {
  const { nominatedNodeName: _nominated, ...status } = objectAt(pod, "status");
  const others = objectsAt(status, "conditions").filter((condition) => stringAt(condition, "type") !== "PodScheduled");
  const scheduled = {
    type: "PodScheduled",
    status: "True",
    lastProbeTime: null,
    lastTransitionTime: formatTime(nowMs),
  };
  const { annotations, labels } = wanted.metadata;
  const described = withMeta(pod, {
    ...(annotations === undefined ? {} : { annotations: { ...pod.metadata.annotations, ...annotations } }),
    ...(labels === undefined ? {} : { labels: { ...pod.metadata.labels, ...labels } }),
  });
  return withField(withField(described, "spec", { ...childAt(pod, "spec"), nodeName: node }), "status", {
    ...status,
    conditions: [...others, scheduled],
  });
}
