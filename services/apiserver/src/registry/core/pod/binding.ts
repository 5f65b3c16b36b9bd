// Binds a pod to a node, the only way to set spec.nodeName after creation. A second binding gets a conflict.
import {
  badRequest,
  childAt,
  conflict,
  type FailureStatus,
  formatTime,
  type Kind,
  type KubeObject,
  objectAt,
  objectsAt,
  stringAt,
  successStatus,
} from "@keelson/api";
import { checkIdentity, parseWriteOptions, withField, withMeta } from "@keelson/rest";
import { type Answer, answerFailure, answerObject } from "../../../request/answer.ts";
import { readObject } from "../../../request/body.ts";
import type { RequestContext } from "../../../request/request-context.ts";
import { admitOther, type AdmitOtherParts } from "../../../rest/admit-other.ts";
import { keyOfTarget, modifyOptions } from "../../../rest/target.ts";
import type { Modification, ObjectStore } from "../../../storage/object-store.ts";
import type { ApiserverWorld } from "../../../world.ts";

export type BindingParts = AdmitOtherParts & {
  readonly objects: ObjectStore;
  readonly world: Pick<ApiserverWorld, "clock">;
};

/** `pods` is the Pod kind. The pod's name comes from the path, or from the body for the legacy `bindings` resource. */
export async function bind(parts: BindingParts, context: RequestContext, pods: Kind): Promise<Answer> {
  const options = parseWriteOptions(context.query, "CreateOptions", false);
  if (!options.ok) return answerFailure(options.status);
  const expected = { group: "", version: "v1", kind: "Binding", definition: "core.v1.Binding" };
  const body = await readObject(context, expected, options.value.fieldValidation);
  if (!body.ok) return answerFailure(body.status);
  const name = context.info.name === "" ? (body.value.metadata.name ?? "") : context.info.name;
  const other = { operation: "CREATE" as const, subresource: "binding", object: body.value };
  const named = { ...context, info: { ...context.info, name } };
  const admitted = await admitOther(parts, named, pods, other, options.value);
  if (!admitted.ok) return answerFailure(admitted.status);
  const binding = admitted.value;
  const target = { kind: pods, namespace: context.info.namespace, name };
  if (binding.metadata.name !== name)
    return answerFailure(badRequest("name in URL does not match name in Binding object"));
  const identified = checkIdentity(binding, target);
  if (!identified.ok) return answerFailure(identified.status);
  const node = stringAt(binding, "target", "name");
  const kind = stringAt(binding, "target", "kind");
  if (node === "") return answerFailure(badRequest("target.name: Required value"));
  if (kind !== "" && kind !== "Node")
    return answerFailure(
      badRequest(`target.kind: Unsupported value: ${JSON.stringify(kind)}: supported values: "Node", "<empty>"`),
    );
  const bound = await parts.objects.modify(
    keyOfTarget(target),
    modifyOptions(parts.objects, context, target, options.value.dryRun),
    (stored): Modification => {
      const refused = refusal(stored.object, binding, name);
      if (refused !== undefined) return { kind: "fail", status: refused };
      return { kind: "write", object: boundPod(stored.object, binding, node, parts.world.clock.wallMs()) };
    },
  );
  return bound.ok ? answerObject({ ...successStatus(), code: 201 }, 201) : answerFailure(bound.status);
}

function refusal(pod: KubeObject, binding: KubeObject, name: string): FailureStatus | undefined {
  const refuse = (why: string): FailureStatus => conflict({ group: "", resource: "pods/binding" }, name, why);
  const { uid, resourceVersion } = binding.metadata;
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

function boundPod(pod: KubeObject, binding: KubeObject, node: string, nowMs: number): KubeObject {
  const { nominatedNodeName: _nominated, ...status } = objectAt(pod, "status");
  const others = objectsAt(status, "conditions").filter((condition) => stringAt(condition, "type") !== "PodScheduled");
  const scheduled = {
    type: "PodScheduled",
    status: "True",
    lastProbeTime: null,
    lastTransitionTime: formatTime(nowMs),
  };
  const { annotations, labels } = binding.metadata;
  const described = withMeta(pod, {
    ...(annotations === undefined ? {} : { annotations: { ...pod.metadata.annotations, ...annotations } }),
    ...(labels === undefined ? {} : { labels: { ...pod.metadata.labels, ...labels } }),
  });
  return withField(withField(described, "spec", { ...childAt(pod, "spec"), nodeName: node }), "status", {
    ...status,
    conditions: [...others, scheduled],
  });
}
