// The objects with which a drill sees that the scheduler and the controllers work. None of them pulls an image, runs a container
// or takes room on a node: the pod selects a label that no node has, and the ReplicaSet has no replicas.
import { type JsonObject, objectsAt, resources, type ResourceType, textAt } from "@keelson/api";

/** The label of a drill's namespace. */
export const drillLabel = "keelson.dev/drill";

export type Probe = {
  readonly type: ResourceType;
  readonly spec: (name: string) => JsonObject;
  /** Whether the component has acted on the object that has this status. */
  readonly isDone: (status: JsonObject) => boolean;
  readonly missing: string;
};

/** It meets the Pod Security Standard `restricted`. */
const podSpec: JsonObject = {
  nodeSelector: { [drillLabel]: "no-node" },
  automountServiceAccountToken: false,
  securityContext: { runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } },
  containers: [
    {
      name: "never-runs",
      image: "keelson.local/pause:drill",
      imagePullPolicy: "Never",
      resources: { limits: { cpu: "10m", memory: "16Mi" } },
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
    },
  ],
};

export const schedulerProbe: Probe = {
  type: resources.pods,
  spec: () => podSpec,
  // The API server sets this condition too, for a pod with a scheduling gate. Only the scheduler gives this reason.
  isDone: (status) => objectsAt(status, "conditions").some((one) => textAt(one, "reason") === "Unschedulable"),
  missing: "no scheduler has considered a new pod",
};

export const controllerProbe: Probe = {
  type: resources.replicasets,
  spec: (name) => {
    const labels = { probe: name };
    return { replicas: 0, selector: { matchLabels: labels }, template: { metadata: { labels }, spec: podSpec } };
  },
  isDone: (status) => status["observedGeneration"] === 1,
  missing: "no controller has reconciled a new ReplicaSet",
};
