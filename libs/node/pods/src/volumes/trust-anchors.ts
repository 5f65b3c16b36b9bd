// The content of a projected `clusterTrustBundle` file.
import { pemCertificates } from "@keelson/base";
import { type ClusterTrustBundle, type ClusterTrustBundleProjection, selectorMatches, selectorOf } from "@keelson/api";

/** The distinct certificates of the selected bundles, sorted, so that the file changes only when the set does. */
export function trustAnchors(
  { name, signerName, labelSelector, optional }: ClusterTrustBundleProjection,
  bundles: readonly ClusterTrustBundle[],
): { readonly pem: string } | { readonly problem: string } {
  const selector = selectorOf(labelSelector);
  const selected = bundles.filter(({ metadata, spec }) =>
    name === undefined
      ? spec.signerName === signerName && selectorMatches(selector, metadata.labels ?? {})
      : metadata.name === name,
  );
  if (selected.length === 0 && optional !== true) {
    if (name === undefined)
      return { problem: "combination of signerName and labelSelector matched zero ClusterTrustBundles" };
    return { problem: `while getting ClusterTrustBundle: clustertrustbundle.certificates.k8s.io "${name}" not found` };
  }
  const certificates = new Set(selected.flatMap(({ spec }) => pemCertificates(spec.trustBundle)));
  return { pem: [...certificates].toSorted().join("") };
}
