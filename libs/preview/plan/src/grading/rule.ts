// A rule claims a class of differences between the cluster before and after a change, and gives them its grade.
//
// A difference that no rule claims is not known. So a harmless rule must prove its case by itself, and never count on another
// rule to have taken the harmful cases first: `grading.test.ts` removes each rule in turn to check that.
import type { JsonValue, KubeObject, ResourceType } from "@keelson/api";
import type { Finding as ModelFinding } from "@keelson/findings";
import type { Path } from "@keelson/history";
import type { Workload } from "../findings/workloads.ts";
import type { Grade } from "../grades.ts";
import type { Blockage, ObjectRef, Outage, PendingPods, PodChange, Rejection, VolumeLoss } from "../report.ts";
import type { Generated } from "../simulation/generated-objects.ts";
import type { Simulation } from "../simulation/simulate.ts";
import type { Moment } from "./moment.ts";

/** An object that comes or goes. A deleted one is given as it was before the change. */
export type Appearance = {
  readonly resourceType: ResourceType;
  readonly object: KubeObject;
  /** Whether the change itself names the object. */
  readonly isDirect: boolean;
  /** Whether it is deleted only because the input lacks it. */
  readonly isPruned?: boolean | undefined;
  /** The deletion is a step of an undo. */
  readonly isUndo?: boolean | undefined;
};

/** A field that a write sets, alters or removes. */
export type FieldEdit = {
  readonly resourceType: ResourceType;
  readonly before: KubeObject;
  readonly after: KubeObject;
  readonly path: Path;
  /** The path with `[]` for each list item, and with `pod` for the way to a pod template: `pod.spec.containers[].image`. */
  readonly pattern: string;
  readonly from: JsonValue | undefined;
  readonly to: JsonValue | undefined;
};

/** What the model of findings says about one object, and did not say before the change. */
export type NewFinding = {
  readonly finding: ModelFinding;
  /** The finding and all that it follows from, with a root cause last. */
  readonly chain: readonly ModelFinding[];
  /** Whether it is over when the cluster has come to rest. */
  readonly isTemporary: boolean;
};

type Contents = {
  readonly created: Appearance;
  readonly deleted: Appearance;
  readonly field: FieldEdit;
  readonly finding: NewFinding;
  /** The model cannot judge something that it could before, or that is new. No rule claims that. */
  readonly doubt: { readonly text: string };
  /** A Secret or ConfigMap is needed and missing, and the simulation has assumed that a part of the change creates it. */
  readonly generated: Omit<Generated, "object">;
  readonly pods: { readonly change: PodChange; readonly workload: Workload };
  readonly rejected: { readonly rejection: Rejection };
  readonly blocked: { readonly blockage: Blockage };
  readonly pending: { readonly pending: PendingPods };
  readonly gap: { readonly outage: Outage };
  readonly volume: { readonly loss: VolumeLoss };
  readonly node: { readonly event: "drained" | "lost" };
};

/** One way in which the cluster differs during or after a change. */
export type Difference<Type extends keyof Contents = keyof Contents> = {
  [One in Type]: { readonly type: One; readonly ref: ObjectRef } & Contents[One];
}[Type];

/** What a rule may look at besides the difference. */
export type Context = {
  readonly simulation: Simulation;
  readonly before: Moment;
  readonly after: Moment;
  /** Returns the pods of a workload, if it had or has any. */
  readonly workloadOf: (ref: ObjectRef) => Workload | undefined;
};

/** A rule about one type of difference. */
export type RuleOf<Type extends keyof Contents> = {
  /** It is the `reason` of the rule's consequences. */
  readonly name: string;
  readonly grade: Grade;
  readonly type: Type;
  /** The rule is only asked about objects of these kinds. It is never asked about a custom resource with such a name. */
  readonly kinds?: readonly string[];
  /** The rule is only asked about fields whose pattern matches. */
  readonly pattern?: RegExp;
  /** What a harmless rule takes on trust. The report says so, before the names of the objects that the rule has claimed. */
  readonly assumption?: string;
  /** A harmless rule has this or an assumption: it follows from the objects and the simulation alone. */
  readonly isProof?: true;
  /** Returns the message, which goes on from the object's name, or false if the difference is not of the rule's class. */
  readonly claim: (difference: Difference<Type>, context: Context) => string | false;
};

/** A rule about any type of difference. */
export type Rule = { [Type in keyof Contents]: RuleOf<Type> }[keyof Contents];
