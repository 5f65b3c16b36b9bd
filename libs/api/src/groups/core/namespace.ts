// The strategy of Namespace.
import type { Namespace } from "../../gen/core-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { dnsLabelProblems } from "../../validation/names.ts";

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
  subresources: { finalize: { prepare: ({ spec }, old) => ({ ...old, spec }) } },
  deletion: {
    finalizers: ({ spec }) => spec?.finalizers ?? [],
    onTerminating(namespace) {
      const { deletionGracePeriodSeconds: _, ...metadata } = namespace.metadata;
      return { ...namespace, metadata, status: { ...namespace.status, phase: "Terminating" } };
    },
  },
  nameProblems: dnsLabelProblems,
  printer: namespacePrinter,
});
