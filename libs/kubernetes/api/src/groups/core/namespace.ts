// The strategy of Namespace.
import type { Namespace } from "../../gen/core-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { dnsLabelProblems, labelKeyProblems } from "../../validation/names.ts";
import { finalizerDomainProblems } from "../../validation/object-meta-validation.ts";
import type { Problems } from "../../validation/problems.ts";

const namespacePrinter = printer<Namespace>(["Name", "Status", "Age"], (namespace, nowMs) => [
  nameOf(namespace),
  namespace.status?.phase ?? "",
  ageOf(namespace, nowMs),
]);

export const namespaceStrategy = defineStrategy<Namespace>({
  defaults(namespace) {
    const name = namespace.metadata.name ?? "";
    if (name !== "") namespace.metadata.labels = { ...namespace.metadata.labels, "kubernetes.io/metadata.name": name };
  },
  initialStatus: () => ({ phase: "Active" }),
  onCreate(namespace) {
    const name = namespace.metadata.name ?? "";
    namespace.metadata.labels = { ...namespace.metadata.labels, "kubernetes.io/metadata.name": name };
    const spec = (namespace.spec ??= {});
    if (!(spec.finalizers ?? []).includes("kubernetes")) spec.finalizers = [...(spec.finalizers ?? []), "kubernetes"];
  },
  onUpdate(namespace, old) {
    // Only the finalize subresource changes these.
    namespace.spec = { ...namespace.spec, finalizers: [...(old.spec?.finalizers ?? [])] };
  },
  deletion: {
    finalizers: ({ spec }) => spec?.finalizers ?? [],
    onTerminating(namespace) {
      const { deletionGracePeriodSeconds: _, ...metadata } = namespace.metadata;
      return { ...namespace, metadata, status: { ...namespace.status, phase: "Terminating" } };
    },
  },
  onStatusUpdate: (namespace) => ({
    ...namespace,
    status: { ...namespace.status, phase: namespace.status?.phase ?? "Active" },
  }),
  validateCreate({ spec }, problems) {
    for (const name of spec?.finalizers ?? []) problems.at("spec.finalizers").optionalText(name, finalizerProblems);
  },
  validateStatus: validatePhase,
  subresources: {
    finalize: {
      prepare: ({ spec }, old) => ({ ...old, spec }),
      validate: ({ spec }, _old, problems) =>
        problems.at("spec.finalizers").each(spec?.finalizers, (name, at) => at.optionalText(name, finalizerProblems)),
    },
  },
  nameProblems: dnsLabelProblems,
  printer: namespacePrinter,
});

function finalizerProblems(name: string): string[] {
  return [...labelKeyProblems(name), ...finalizerDomainProblems(name)];
}

function validatePhase({ status }: Namespace, { metadata }: Namespace, problems: Problems): void {
  const [phase, state] = metadata.deletionTimestamp === undefined ? ["Active", "empty"] : ["Terminating", "not empty"];
  if (status?.phase !== phase)
    problems.at("status.Phase").invalid(status?.phase, `may only be '${phase}' if \`deletionTimestamp\` is ${state}`);
}
