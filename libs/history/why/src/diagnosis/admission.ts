// The counterfactual tests for a pod that admission rejects: quotas, LimitRanges, Pod Security and policies decide
// again.
import {
  addAmounts,
  charge,
  CompiledPolicy,
  isInScopes,
  kindInResources,
  missingAmounts,
  podRangeProblems,
  type SecuredPod,
  securityPoliciesOf,
  securityViolations,
  subjectValues,
  usageOf,
  withDefaultResources,
} from "@keelson/admission";
import {
  type JsonObject,
  type KubeObject,
  type Labels,
  type LimitRange,
  listAt,
  objectAt,
  type Pod,
  type ResourceQuota,
  textAt,
  type ValidatingAdmissionPolicy,
  type ValidatingAdmissionPolicyBinding,
} from "@keelson/api";
import { podCreation } from "@keelson/findings";
import { builtinRef, displayName, type ObjectRef, refOfKind, withField } from "@keelson/history";
import { touches } from "./edits.ts";
import { timelineOf } from "./last-healthy.ts";
import { limitRangesOf } from "./limit-ranges.ts";
import { neighborDependencies } from "./neighbors.ts";
import { type Dependency, withoutOrigin } from "./steps.ts";
import { findCause, type DiagnosisContext } from "./counterfactual.ts";
import type { Verdict } from "./verdict.ts";
import type { WhatIf } from "./what-if.ts";
import { type PodEdit, type Subject, templateDependency } from "./workload.ts";

/** One admission plug-in, as it applies to one pod. */
export type AdmissionCheck = {
  readonly dependencies: readonly Dependency[];
  /** Undefined if its decision cannot be made again. */
  readonly admits: ((state: WhatIf, pod: JsonObject) => Promise<boolean>) | undefined;
  /** Whether the number of pods matters to it. */
  readonly countsPods?: boolean;
  /** True if `admits` does not know what the plug-in makes of the pod's fields. */
  readonly isOpaque?: boolean;
  /** True if it would reject any pod, so that the creation of the workload is not the cause. */
  readonly rejectsAll?: boolean;
};

export async function whyRejected(
  context: DiagnosisContext,
  subject: Subject,
  check: AdmissionCheck,
): Promise<Verdict> {
  const { started } = await timelineOf(context.reader, subject);
  const { admits, countsPods = false, isOpaque = false } = check;
  const lead = { weight: 4, reason: "template", text: "it changed the pod that is rejected", isOpaque } as const;
  const weigh = (edit: PodEdit) => (isRestart(edit) ? undefined : lead);
  const template = templateDependency(subject, { healthy: started?.pod, hasScale: countsPods, weigh });
  return findCause(context, {
    healthy: started,
    dependencies: [...check.dependencies, check.rejectsAll === true ? withoutOrigin(template) : template],
    passes:
      admits &&
      (async (state) => {
        const pod = state.podOf(subject);
        return pod === undefined || admits(state, { apiVersion: "v1", kind: "Pod", ...pod });
      }),
    kind: "admission",
    outcome: "admission accepts the pod",
  });
}

export function isRestart({ path }: PodEdit): boolean {
  return path.at(-1) === "kubectl.kubernetes.io/restartedAt";
}

/** The creation and deletion of an object, and edits of these fields. */
export function policyDependency(ref: ObjectRef, ...fields: readonly string[]): Dependency {
  const lead = { weight: 6, reason: "policy", text: `${displayName(ref)} decides about the pod` } as const;
  return { ref, weigh: (edit) => (touches(edit, ...fields) ? lead : undefined) };
}

export function namespaceLabelsDependency(namespace: string): Dependency {
  const lead = { weight: 3, reason: "policy", text: "the labels of a namespace select its policies" } as const;
  return {
    ref: builtinRef("namespaces", "", namespace),
    weigh: (edit) => (edit.path.length > 0 && touches(edit, "metadata.labels") ? lead : undefined),
  };
}

export async function labelsOfNamespace(state: WhatIf, name: string): Promise<Labels> {
  return objectAt(await state.get(builtinRef("namespaces", "", name)), "metadata", "labels") as Labels;
}

const podResource = { group: "", version: "v1", resource: "pods" };
const podKind = { group: "", version: "v1", kind: "Pod" };

export async function quotaCheck(
  { present }: DiagnosisContext,
  subject: Subject,
  ref: ObjectRef,
): Promise<AdmissionCheck> {
  const neighbors = neighborDependencies(subject, await present.list("pods", ref.namespace));
  return {
    dependencies: [policyDependency(ref, "spec"), limitRangesOf(ref.namespace), ...neighbors],
    countsPods: true,
    admits: async (state, template) => {
      const quota = await state.get(ref);
      if (quota === undefined) return true;
      const fresh = withField(quota, ["status"], undefined) as ResourceQuota;
      const counts = (one: JsonObject): boolean => isInScopes(fresh, podResource, one as KubeObject);
      const usage = (one: JsonObject) => usageOf(podResource, one as KubeObject, 0);
      const { pod } = await defaulted(state, template);
      if (!counts(pod)) return true;
      const used = (await state.podsBeside(subject, ref.namespace)).filter(counts).map(usage);
      const total = used.reduce(addAmounts, new Map());
      return missingAmounts(fresh, pod as KubeObject) === undefined && charge(fresh, usage(pod), () => total).ok;
    },
  };
}

export function limitRangeCheck(namespace: string): AdmissionCheck {
  return {
    dependencies: [limitRangesOf(namespace)],
    admits: async (state, template) => {
      const { pod, ranges } = await defaulted(state, template);
      return ranges.every((range) => podRangeProblems(pod as Pod, range).length === 0);
    },
  };
}

/** A pod's requests default to its limits, and then to the LimitRanges' defaults. */
async function defaulted(state: WhatIf, template: JsonObject): Promise<{ pod: JsonObject; ranges: LimitRange[] }> {
  const listed = await state.list("limitranges", textAt(template, "metadata", "namespace"));
  const ranges = listed.map(({ object }) => object as LimitRange);
  const containers = listAt(template, "spec", "containers").map((container) => {
    const requests = { ...objectAt(container, "resources", "limits"), ...objectAt(container, "resources", "requests") };
    return withField(container as JsonObject, ["resources", "requests"], requests);
  });
  const pod = withField(template, ["spec", "containers"], containers) as Pod;
  return { pod: withDefaultResources(pod, ranges) as JsonObject, ranges };
}

export function podSecurityCheck(namespace: string): AdmissionCheck {
  return {
    dependencies: [namespaceLabelsDependency(namespace)],
    admits: async (state, pod) => {
      const { enforce } = securityPoliciesOf(await labelsOfNamespace(state, namespace)).policies;
      return securityViolations(pod as SecuredPod, enforce, Infinity).length === 0;
    },
  };
}

export async function policyCheck(
  context: DiagnosisContext,
  namespace: string,
  refs: Record<"policy" | "binding", ObjectRef>,
): Promise<AdmissionCheck> {
  const read = async (state: WhatIf) => {
    const policy = (await state.get(refs.policy)) as ValidatingAdmissionPolicy | undefined;
    const binding = (await state.get(refs.binding)) as ValidatingAdmissionPolicyBinding | undefined;
    const paramKind = context.reader.kinds.all.find(({ kind }) => kind === policy?.spec?.paramKind?.kind);
    const { name = "", namespace: paramNamespace = namespace } = binding?.spec?.paramRef ?? {};
    return {
      policy,
      binding,
      params: paramKind && name !== "" ? refOfKind(paramKind, paramNamespace, name) : undefined,
    };
  };
  const now = await read(context.present);
  const dependencies = [
    policyDependency(refs.policy, "spec"),
    policyDependency(refs.binding, "spec"),
    namespaceLabelsDependency(namespace),
    ...(now.params === undefined ? [] : [policyDependency(now.params, "spec", "data")]),
  ];
  // Parameters that are chosen by a selector are not followed.
  if (now.policy?.spec?.paramKind !== undefined && now.params === undefined) return { dependencies, admits: undefined };
  return {
    dependencies,
    admits: async (state, pod) => {
      const { policy, binding, params: paramsRef } = await read(state);
      if (policy?.spec === undefined || binding?.spec?.validationActions?.includes("Deny") !== true) return true;
      const about = { namespaceLabels: await labelsOfNamespace(state, namespace), objects: [pod as KubeObject] };
      const kinds = { asked: podResource, equivalents: [] };
      const matches = [policy.spec.matchConstraints, binding.spec.matchResources];
      if (matches.some((match) => kindInResources(match, podCreation, kinds, about) === undefined)) return true;
      const isLenient = policy.spec.failurePolicy === "Ignore";
      const params = paramsRef && (await state.get(paramsRef));
      if (paramsRef !== undefined && params === undefined)
        return isLenient || binding.spec.paramRef?.parameterNotFoundAction === "Allow";
      const values = await requestValues(state, pod);
      const { findings } = new CompiledPolicy(policy.spec).evaluate(values, params as KubeObject | undefined);
      return findings.every(({ isError }) => isError && isLenient);
    },
  };
}

/** The variables of a controller's request to create the pod. */
async function requestValues(state: WhatIf, pod: JsonObject): Promise<Readonly<Record<string, unknown>>> {
  const namespace = textAt(pod, "metadata", "namespace");
  return subjectValues({
    about: {
      ...podCreation,
      kind: podKind,
      resource: podResource,
      requestKind: podKind,
      requestResource: podResource,
      namespace,
      user: { name: "system:kube-controller-manager", uid: "", groups: ["system:authenticated"], extra: {} },
      dryRun: false,
      object: pod as KubeObject,
      old: undefined,
      options: undefined,
    },
    namespace: (await state.get(builtinRef("namespaces", "", namespace))) as KubeObject | undefined,
    authorize: () => ({ allowed: false, reason: "" }),
  });
}
