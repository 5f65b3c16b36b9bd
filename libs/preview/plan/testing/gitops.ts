// Objects of Flux and Argo CD, and a stand-in for the charts that they name.
import { type JsonObject, objectsAt } from "@keelson/api";
import type { Charts } from "../src/cluster/charts/chart.ts";
import { type Manifest, manifest } from "./manifests.ts";

/** Returns the CRD of a namespaced kind that takes any field. */
export function openDefinition(group: string, kind: string): Manifest {
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  const versions = [{ name: "v1", served: true, storage: true, schema }];
  const spec = { group, scope: "Namespaced", names: { plural, kind }, versions };
  return manifest("apiextensions.k8s.io/v1 CustomResourceDefinition", `${plural}.${group}`, { spec });
}

/** Returns the source of a chart. */
export function ociRepository(name: string, tag = "1.0.0"): Manifest {
  return manifest("source.toolkit.fluxcd.io/v1 OCIRepository", name, {
    spec: { url: `oci://charts.invalid/${name}`, ref: { tag } },
  });
}

/** The CRDs of both tools, and the source of `helmRelease`. */
export const gitOpsBase: readonly Manifest[] = [
  openDefinition("argoproj.io", "Application"),
  openDefinition("argoproj.io", "ApplicationSet"),
  openDefinition("kustomize.toolkit.fluxcd.io", "Kustomization"),
  openDefinition("helm.toolkit.fluxcd.io", "HelmRelease"),
  openDefinition("source.toolkit.fluxcd.io", "OCIRepository"),
  ociRepository("raw"),
];

/** Returns a HelmRelease for which `rawCharts` renders these objects. */
export function helmRelease(name: string, objects: readonly Manifest[], spec: JsonObject = {}): Manifest {
  return manifest("helm.toolkit.fluxcd.io/v1 HelmRelease", name, {
    spec: { chartRef: { kind: "OCIRepository", name: "raw" }, values: { objects }, ...spec },
  });
}

/** Version 1.0.0 of every chart renders the `objects` of its values, and any other version renders nothing. */
export const rawCharts: Charts = {
  isLocal: () => false,
  render: async ({ chart, values }) => {
    const objects = values.flatMap((one) => ("inline" in one ? (objectsAt(one.inline, "objects") as Manifest[]) : []));
    return { definitions: [], objects: "version" in chart && chart.version === "1.0.0" ? objects : [] };
  },
};
