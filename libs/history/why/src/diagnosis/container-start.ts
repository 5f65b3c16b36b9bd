// The counterfactual tests for a container that the kubelet cannot start. Its error names a field of the pod, so
// whoever set that is the cause, unless another change could have made the same value wrong.
import { fieldAt, jsonEqual, type JsonObject, type JsonValue, listAt, textAt } from "@keelson/api";
import { accountOf, containerIn, referencesOf } from "@keelson/findings";
import { builtinRef } from "@keelson/history";
import { isCreation, touches } from "./edits.ts";
import { timelineOf } from "./last-healthy.ts";
import { referencesMax } from "./limits.ts";
import type { Dependency, Lead } from "./steps.ts";
import { findCause, type DiagnosisContext } from "./counterfactual.ts";
import { contentionDependencies } from "./traffic-dependencies.ts";
import type { Verdict } from "./verdict.ts";
import { mutatorDependencies } from "./webhooks.ts";
import { type Subject, templateDependency } from "./workload.ts";

export type StartFailure = { readonly container: string; readonly error: string };

type NamedField = {
  /** The field that the error names, and its value in a version of the pod. */
  readonly field: string;
  readonly valueIn: (pod: JsonObject) => JsonValue | undefined;
  /** True if `valueIn` is only a part of the field. Edits of the rest remain suspects. */
  readonly isPartOfField?: boolean;
  /** Other fields of the pod that can bring about the same error, with their weights. */
  readonly rivals: Readonly<Record<string, number>>;
  readonly more?: readonly Dependency[];
  /** False if something outside the cluster is as likely. */
  readonly isProvable: boolean;
};

const refused = /\b40[13]\b|unauthorized|forbidden|denied|authorization failed|authentication required/i;
const rejectedName = /: not found|manifest unknown|no match for platform|InvalidImageName|ErrImageNeverPull/;

export function whyImageFails(
  context: DiagnosisContext,
  subject: Subject,
  { container, error }: StartFailure,
): Promise<Verdict> {
  const isRefused = refused.test(error);
  const secrets = listAt(subject.pod, "spec", "imagePullSecrets").map((secret) => textAt(secret, "name"));
  const lead: Lead = {
    weight: 9,
    reason: "configuration",
    text: "it changed the registry's credentials",
    isOpaque: true,
  };
  const credentials: readonly Dependency[] = [
    { ref: accountOf(subject.pod), weigh: (edit) => (edit.path[0] === "imagePullSecrets" ? lead : undefined) },
    ...secrets.map((name): Dependency => ({
      ref: builtinRef("secrets", subject.workload.namespace, name),
      weigh: (edit) => (touches(edit, "data") ? { ...lead, weight: isCreation(edit) ? 2 : 9 } : undefined),
    })),
  ];
  // A registry that does not answer says nothing about the tag.
  const isAboutRegistry = !isRefused && !rejectedName.test(error);
  const imageIn = (pod: JsonObject): string => textAt(containerIn(pod, container), "image");
  return tryField(context, subject, container, {
    field: "image",
    valueIn: (pod) => (isAboutRegistry ? (/^[^/]*[.:][^/]*\//.exec(imageIn(pod))?.[0] ?? "") : imageIn(pod)),
    isPartOfField: isAboutRegistry,
    rivals: { imagePullPolicy: /ErrImageNeverPull/.test(error) ? 9 : 3, ...(isRefused ? credentialFields : {}) },
    more: isRefused ? credentials : [],
    // Credentials also expire by themselves.
    isProvable: !isRefused || secrets.length === 0,
  });
}

const credentialFields = { imagePullSecrets: 9, serviceAccountName: 5 };

/** Any other error of the kubelet or the runtime before the container's program ran. */
export function whyStartFails(
  context: DiagnosisContext,
  subject: Subject,
  { container, error }: StartFailure,
): Promise<Verdict> {
  if (error.includes("runAsNonRoot")) {
    const userIn = (holder: JsonValue | undefined): JsonValue[] =>
      ["runAsNonRoot", "runAsUser"].map((field) => fieldAt(holder, "securityContext", field) ?? null);
    const valueIn = (pod: JsonObject): JsonValue => [...userIn(pod["spec"]), ...userIn(containerIn(pod, container))];
    return tryField(context, subject, container, {
      field: "securityContext",
      valueIn,
      rivals: { image: 5 },
      isProvable: true,
    });
  }
  const programIn = (pod: JsonObject): string => {
    const own = containerIn(pod, container);
    return textAt([...listAt(own, "command"), ...listAt(own, "args")][0]);
  };
  const isProgram = programIn(subject.pod) !== "" && error.includes(`"${programIn(subject.pod)}"`);
  // A program can be missing or unusable because of the files and the user around it.
  const files = { image: 5, volumes: 6, volumeMounts: 6, securityContext: 5, workingDir: 5 };
  const lead: Lead = { weight: 5, reason: "configuration", text: "the pod mounts it", isOpaque: true };
  const mounted = referencesOf(subject.pod).filter((reference) => reference.container === "");
  return tryField(context, subject, container, {
    field: "command",
    valueIn: programIn,
    rivals: isProgram ? files : { ...files, runtimeClassName: 5, resources: 3, ports: 2 },
    more: [
      ...mounted.slice(0, referencesMax).map(({ ref }): Dependency => ({
        ref,
        weigh: (edit) => (!isCreation(edit) && touches(edit, "data", "binaryData") ? lead : undefined),
      })),
      ...contentionDependencies(subject, { error }),
    ],
    isProvable: isProgram,
  });
}

async function tryField(
  context: DiagnosisContext,
  subject: Subject,
  container: string,
  named: NamedField,
): Promise<Verdict> {
  const { started } = await timelineOf(context.reader, subject);
  const { field, valueIn, rivals, more = [], isProvable, isPartOfField = false } = named;
  const template = templateDependency(subject, {
    healthy: started?.pod,
    weigh: (edit) => {
      if (container !== "" && edit.container !== "" && edit.container !== container) return undefined;
      const lead = { reason: "template", text: `it changed the pod's ${edit.field}` } as const;
      const isNamed = edit.field === field || (field === "command" && edit.field === "args");
      if (isNamed || /^(?:initC|c)ontainers$/.test(edit.field))
        return { ...lead, weight: isProvable ? 8 : 4, isOpaque: isPartOfField };
      const weight = Object.hasOwn(rivals, edit.field) ? rivals[edit.field] : undefined;
      return weight === undefined ? undefined : { ...lead, weight, isOpaque: true };
    },
  });
  return findCause(context, {
    healthy: started,
    dependencies: [template, ...more, ...(await mutatorDependencies(context.present, subject.pod))],
    passes: isProvable
      ? async (state) => {
          const pod = state.podOf(subject);
          return pod === undefined || !jsonEqual(valueIn(pod), valueIn(subject.pod));
        }
      : undefined,
    kind: "error",
    outcome: `the pod does not have the ${field} that the error names`,
  });
}
