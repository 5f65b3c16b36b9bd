// What the model answers: findings, what it checked, and what it does not know. Every text is plain, has no control
// characters, and has its credentials masked. A page must still escape it as HTML.
import type { Read } from "./input.ts";
import type { Reason } from "./reasons.ts";
import type { ObjectRef } from "./cluster/object-ref.ts";

/**
 * How much a finding matters.
 *
 * - `failing`: something does not work now.
 * - `latent`: it works now, and fails at the next start of a pod, the next request or the next deletion.
 * - `progressing`: it has not reached its goal, and nothing shows that it will not, such as a young rollout.
 * - `intended`: a state that was set on purpose, such as a cordoned node, and from which no problem follows.
 * - `over`: a run that failed long ago or has been superseded, such as an old Job, or a past restart of a node.
 */
export type Severity = "failing" | "latent" | "progressing" | "intended" | "over";

/** A field whose value does not fit. `path` is written as in `spec.ports[0].targetPort`. */
export type Field = { readonly ref: ObjectRef; readonly path: string; readonly value: string };

/** Something that supports a finding. A `trace` tells what changed, from what Kubernetes keeps without a history. */
export type Evidence = {
  readonly source: "status" | "spec" | "event" | "log" | "trace";
  /** The object that it was read from. */
  readonly ref: ObjectRef;
  readonly text: string;
  /** When it happened, in Unix milliseconds, if that is known. */
  readonly atMs?: number;
};

/** The parts of a finding's text, for programs. Each is present only where the reason has such a part. */
export type Facts = {
  readonly container?: string;
  /** The key of a ConfigMap or Secret. */
  readonly key?: string;
  /** The `port` of a Service. */
  readonly port?: string;
  readonly host?: string;
  readonly webhook?: string;
  /** The binding of an admission policy. */
  readonly binding?: string;
  readonly finalizer?: string;
  /** The UID of the object's controller, if that reports trouble too. */
  readonly failingController?: string;
  /** How a container that has started fails. */
  readonly failure?: "exited" | "killed-by-probe" | "out-of-memory" | "unready" | "evicted";
  /** The whole message of the component that reported the problem, of which `detail` may be a part. */
  readonly error?: string;
};

/** One thing that is wrong with one object. */
export type Finding = {
  /** The same problem has the same identity in every run, also after its pods were replaced. */
  readonly id: string;
  readonly ref: ObjectRef;
  /** The object as kubectl accepts it, such as `deployment/web`. */
  readonly object: string;
  /** The topmost controller of a pod, ReplicaSet or Job, such as its Deployment. Otherwise it is `ref`. */
  readonly owner: ObjectRef;
  readonly reason: Reason;
  readonly severity: Severity;
  /** What is wrong, as it would follow the object's name. */
  readonly summary: string;
  /** The words of the component that reported it, or the log line that explains it. Empty if there are none. */
  readonly detail: string;
  readonly field: Field | undefined;
  readonly evidence: readonly Evidence[];
  readonly facts: Facts;
  /** The identities of the findings that this one follows from. A root cause has none. They never form a cycle. */
  readonly causes: readonly string[];
  /** The identities of the findings that follow directly from this one. */
  readonly effects: readonly string[];
  /** Whether the finding is the likeliest reading of the evidence, and not proved by it. */
  readonly isInferred: boolean;
  /** The number of further pods with the same problem. */
  readonly similar: number;
  /** When it began, in Unix milliseconds, if that is known. */
  readonly sinceMs: number | undefined;
  /** Set on a root cause if it, and all that follows from it, has been so for more than a week. */
  readonly isChronic?: true;
  /** How to get out of it, where that is not obvious, and when that is safe. */
  readonly advice?: string;
  /** A command that shows more. It changes nothing, and is quoted for a POSIX shell. */
  readonly next: string;
};

/** How many objects of a resource were examined, and for what. */
export type Checked = { readonly resource: string; readonly count: number; readonly what: string };

/** Something that the model could not see or cannot judge. An answer with one of these is no all-clear. */
export type Unknown = {
  /** `NotReported` is a custom object that does not say, in known words and of its present spec, whether it works. */
  readonly reason: "Unreadable" | "NotRead" | "NotUnderstood" | "NotReported";
  /** With an empty name, it stands for all objects of the resource. */
  readonly ref: ObjectRef;
  /** A whole sentence, without the full stop. */
  readonly text: string;
};

/** The model's answer for one scope. */
export type Diagnosis = {
  /** Each finding once. The roots come first, the most important at the top, and then what follows from them. */
  readonly findings: readonly Finding[];
  /** For a scope of one object, the identities of its own findings, from which `causes` lead to the rest. */
  readonly subject: readonly string[];
  readonly checked: readonly Checked[];
  readonly unknown: readonly Unknown[];
  /** The gets and lists that the rules wanted and that the input does not cover. Read them, and ask again. */
  readonly missed: readonly Read[];
};

/** Whether a finding calls for action, now or before the next restart. */
export function isProblem({ severity }: Pick<Finding, "severity">): boolean {
  return severity === "failing" || severity === "latent";
}
