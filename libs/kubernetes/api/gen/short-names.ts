// Short names of definitions and messages in the tables: `io.k8s.api.core.v1.Pod` becomes `core.v1.Pod`.

/** Matches names of alpha and beta versions, which upstream does not serve by default. */
export const unstable = /\bv\d+(alpha|beta)\d+\b/;

const prefixes: readonly (readonly [string, string])[] = [
  ["io.k8s.apimachinery.pkg.apis.meta.v1.", "meta.v1."],
  ["io.k8s.apimachinery.pkg.api.resource.", "resource."],
  ["io.k8s.apimachinery.pkg.util.intstr.", "intstr."],
  ["io.k8s.apimachinery.pkg.runtime.", "runtime."],
  ["io.k8s.apimachinery.pkg.version.", "version."],
  ["io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.", "apiextensions."],
  ["io.k8s.apiextensions_apiserver.pkg.apis.apiextensions.", "apiextensions."],
  ["io.k8s.kube-aggregator.pkg.apis.apiregistration.", "apiregistration."],
  ["io.k8s.kube_aggregator.pkg.apis.apiregistration.", "apiregistration."],
  ["io.k8s.api.", ""],
];

export function shortName(definition: string): string {
  const name = definition.replace(/^k8s\.io\./, "io.k8s.");
  for (const [long, short] of prefixes) if (name.startsWith(long)) return short + name.slice(long.length);
  throw new Error(`no short name for ${definition}`);
}
