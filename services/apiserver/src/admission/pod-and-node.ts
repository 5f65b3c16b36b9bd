// The plugins that compare a pod with its Node: NodeDeclaredFeatureValidator, PodResizeValidator and PodTopologyLabels.
import { amountsOf, podAmounts } from "@keelson/admission";
import {
  type FailureStatus,
  forbidden,
  jsonEqual,
  type KubeObject,
  type Node,
  type Pod,
  quantityMilliValue,
  quantityValue,
  stringAt,
  zeroQuantity,
} from "@keelson/api";
import { withMeta } from "@keelson/rest";
import type { Lookup } from "../storage/lookup.ts";
import { type AdmissionPlugin, type AdmissionRequest, unchanged } from "./admission.ts";

/** Rejects a resize that the pod's kubelet would ignore, because it does not declare the feature. */
export function nodeDeclaredFeatureValidator(lookup: Lookup): AdmissionPlugin {
  return {
    name: "NodeDeclaredFeatureValidator",
    validate: (request) => {
      if (request.subresource !== "resize" || !isPods(request)) return undefined;
      const nodeName = stringAt(request.object, "spec", "nodeName");
      const needed = featuresOfResize(request.object as Pod, request.old as Pod);
      if (nodeName === "" || needed.length === 0) return undefined;
      return lookup.get(`/registry/minions/${nodeName}`).then((node) => {
        if (node === undefined) return forbidden(request.kind, request.name, `node "${nodeName}" not found`);
        const missing = needed.filter((name) => (node as Node).status?.declaredFeatures?.includes(name) !== true);
        if (missing.length === 0) return undefined;
        const why = `pod update requires features ${missing.join(", ")} which are not available on node "${nodeName}"`;
        return forbidden(request.kind, request.name, why);
      });
    },
  };
}

function featuresOfResize({ spec }: Pod, { spec: old }: Pod): readonly string[] {
  const resizesInitContainer = old?.initContainers?.some(
    ({ restartPolicy, resources }, index) =>
      restartPolicy !== "Always" && !jsonEqual(resources, spec?.initContainers?.[index]?.resources),
  );
  return [
    ...(jsonEqual(spec?.resources, old?.resources) ? [] : ["InPlacePodLevelResourcesVerticalScaling"]),
    ...(resizesInitContainer === true ? ["InPlacePodVerticalScalingInitContainers"] : []),
  ];
}

/** Rejects a resize that the pod's node could not apply even if it ran no other pod. */
export function podResizeValidator(lookup: Lookup): AdmissionPlugin {
  return {
    name: "PodResizeValidator",
    validate: (request) => {
      const { object, old } = request;
      if (request.subresource !== "resize" || !isPods(request)) return undefined;
      const nodeName = stringAt(object, "spec", "nodeName");
      if (nodeName === "" || jsonEqual(object["spec"], old?.["spec"])) return undefined;
      return lookup.get(`/registry/minions/${nodeName}`).then((node) => {
        if (node !== undefined) return resizeRefusal(request, node as Node);
        return forbidden(request.kind, request.name, `node ${JSON.stringify(nodeName)} not found`);
      });
    },
  };
}

function resizeRefusal({ kind, name, object }: AdmissionRequest, node: Node): FailureStatus | undefined {
  // Autoscalers read the cause to tell an impossible resize from a missing permission.
  const refusal = (reason: string, message: string): FailureStatus => {
    const status = forbidden(kind, name, message);
    return { ...status, details: { ...status.details, causes: [{ reason }] } };
  };
  const requests = podAmounts((object as Pod).spec, "requests");
  const allocatable = amountsOf(node.status?.allocatable);
  const shortages = (["cpu", "memory"] as const).flatMap((resource) => {
    const valueOf = resource === "cpu" ? quantityMilliValue : quantityValue;
    const requested = valueOf(requests.get(resource) ?? zeroQuantity);
    const available = valueOf(allocatable.get(resource) ?? zeroQuantity);
    return requested > available ? [`${resource}, requested: ${requested}, allocatable: ${available}`] : [];
  });
  if (shortages.length > 0)
    return refusal("NodeCapacity", `Node didn't have enough allocatable resources: ${shortages.join("; ")}`);
  const os = node.metadata.labels?.["kubernetes.io/os"] ?? "";
  if (os === "linux") return undefined;
  return refusal(
    "UnsupportedPlatform",
    `pod resize is only supported on linux nodes, node "${node.metadata.name}" is "${os}"`,
  );
}

const topologyLabels = ["topology.kubernetes.io/zone", "topology.kubernetes.io/region"] as const;

/** Copies a node's zone and region to a pod that is created on it, and to a Binding, whose labels go to its pod. */
export function podTopologyLabels(lookup: Lookup): AdmissionPlugin {
  return {
    name: "PodTopologyLabels",
    mutate: (request) => {
      const { object, operation, subresource } = request;
      const isBinding =
        request.kind.group === "" && (subresource === "binding" || request.kind.resource === "bindings");
      if (operation !== "CREATE" || !(isBinding || isPods(request))) return unchanged(request);
      const nodeName = isBinding ? stringAt(object, "target", "name") : stringAt(object, "spec", "nodeName");
      if (nodeName === "") return unchanged(request);
      return lookup
        .get(`/registry/minions/${nodeName}`)
        .then((node) => ({ ok: true, value: withTopology(object, node) }));
    },
  };
}

function withTopology(object: KubeObject, node: KubeObject | undefined): KubeObject {
  const copied = topologyLabels.flatMap((key) => {
    const value = node?.metadata.labels?.[key];
    return value === undefined ? [] : [[key, value] as const];
  });
  return copied.length === 0
    ? object
    : withMeta(object, { labels: { ...object.metadata.labels, ...Object.fromEntries(copied) } });
}

function isPods({ kind }: AdmissionRequest): boolean {
  return kind.group === "" && kind.resource === "pods";
}
