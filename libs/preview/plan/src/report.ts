// What a plan finds. This is the output of `keelson plan --json`, so fields are only ever added.
import type { Grade } from "./grades.ts";

export type { Gate, Grade } from "./grades.ts";
export { exitCodeOf, gateDefault, grades, isHarm } from "./grades.ts";
export { runsMax } from "./limits.ts";

/** `resource` is the plural with its group, such as `deployments.apps`. `namespace` is empty for a cluster-scoped object. */
export type ObjectRef = {
  readonly resource: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
};

/** `runs` counts the simulations that found it. Fewer than the report's means that it depends on chance. */
export type Finding = { readonly object: ObjectRef; readonly runs: number };

/**
 * A field that a change sets, alters or removes. `path` reads like `spec.template.spec.containers[web].image`. The values are
 * JSON text, cut to `valueCharsMax` around their first difference, and absent where the field is. Those of a Secret are placeholders.
 */
export type ChangedField = {
  readonly path: string;
  readonly before?: string;
  readonly after?: string;
  /** Of a text with several lines, or of a long list or object: the lines that differ, each after `- ` or `+ `. */
  readonly lines?: readonly string[];
};

/** `isDirect`: the change itself names the object. `fields` is empty unless it updates the object. */
export type ObjectChange = Finding & {
  readonly action: "created" | "updated" | "deleted";
  readonly isDirect: boolean;
  readonly fields: readonly ChangedField[];
};

/** One thing that follows from a change. Its `message` goes on from the name of its object: "loses every endpoint". */
export type Consequence = Omit<Finding, "object"> & {
  readonly grade: Grade;
  /** It is absent if the consequence concerns the plan as a whole. The message is then a sentence. */
  readonly object?: ObjectRef;
  /** The name of the rule or finding, such as `volume-destroyed`. */
  readonly reason: string;
  readonly message: string;
  /** The changed fields of the object that this is about, if it is about any. */
  readonly fields: readonly ChangedField[];
  /** Of a harm: the objects of the change that it follows from, as far as that is known. */
  readonly causes?: readonly ObjectRef[];
  /** True if the user has accepted it. It keeps its grade, and does not count for the exit code. */
  readonly isAccepted?: boolean;
};

/** A write of the change that the API server rejects. Like kubectl, the plan goes on with the others. */
export type Rejection = Finding & { readonly message: string };

/** The pods of one workload, or a pod without one. A pod that is replaced counts as restarted. */
export type PodChange = Finding & {
  readonly created: number;
  readonly restarted: number;
  readonly deleted: number;
  readonly readyBefore: number;
  readonly readyAfter: number;
};

/** Pods of a workload that never start, beyond those that did not before. */
export type PendingPods = Finding & { readonly pods: number; readonly message: string };

export type Blockage = Finding & {
  readonly by: "quota" | "disruption-budget" | "admission" | "finalizer" | "lost-node" | "job-failure";
  readonly message: string;
};

/** A Service that loses every ready endpoint. `seconds` is virtual time, and absent if it does not recover. */
export type Outage = Finding & { readonly isPermanent: boolean; readonly seconds?: number };

/** `object` is the claim, or the volume if it has none. */
export type VolumeLoss = Finding & {
  readonly fate: "destroyed" | "destroyed-when-unused" | "retained" | "unreachable" | "unknown";
  readonly volume: string;
  readonly capacity: string;
};

export type Caveat = {
  readonly topic:
    | "assumption"
    | "autoscaler"
    | "containers"
    | "control-plane"
    | "drain"
    | "incomplete"
    | "input"
    | "later"
    | "operator"
    | "provisioner"
    | "scheduler"
    | "unlisted"
    | "unsettled"
    | "webhook";
  readonly message: string;
  /** If true, harm may hide behind it, so the report also has it as a consequence of the grade `unknown`. */
  readonly isUnknown?: boolean;
  /** Of the topic `incomplete`: the worst harm that can hide behind it. Without this field, any can. */
  readonly mayHide?: Grade;
  /** The `reason` of its consequence, which is the topic by default. */
  readonly reason?: string;
};

export type Findings = {
  readonly rejected: readonly Rejection[];
  readonly objects: readonly ObjectChange[];
  readonly pods: readonly PodChange[];
  readonly pending: readonly PendingPods[];
  readonly blocked: readonly Blockage[];
  readonly outages: readonly Outage[];
  readonly volumes: readonly VolumeLoss[];
  readonly notSimulated: readonly Caveat[];
};

export type Report = Findings & {
  /** `safe` stands for the grade `harmless`, `incomplete` for `unknown`, and `harmful` for the others. */
  readonly verdict: "safe" | "harmful" | "incomplete";
  /** The worst grade among the consequences. */
  readonly grade: Grade;
  /** The worst come first. Every object that the change writes has at least one. */
  readonly consequences: readonly Consequence[];
  readonly runs: number;
};
