// A pod's hostname and DNS domain.
import type { Pod } from "@keelson/api";

const hostnameLengthMax = 63;
const kernelHostnameLengthMax = 64;

export function podHostname({ metadata, spec }: Pod): string {
  if (spec?.hostnameOverride !== undefined) return spec.hostnameOverride;
  const name = (spec?.hostname ?? "") === "" ? (metadata?.name ?? "") : (spec?.hostname ?? "");
  return name.length <= hostnameLengthMax ? name : name.slice(0, hostnameLengthMax).replace(/[-.]+$/, "");
}

/** Empty for a pod without `subdomain`, or with `hostnameOverride`. */
export function podDomain({ metadata, spec }: Pod, clusterDomain: string): string {
  const subdomain = spec?.hostnameOverride === undefined ? (spec?.subdomain ?? "") : "";
  return subdomain === "" ? "" : `${subdomain}.${metadata?.namespace}.svc.${clusterDomain}`;
}

/** The output of `hostname` in the pod: the FQDN if `setHostnameAsFQDN` is set. */
export function kernelHostname(pod: Pod, clusterDomain: string): string {
  const domain = pod.spec?.setHostnameAsFQDN === true ? podDomain(pod, clusterDomain) : "";
  return domain === "" ? podHostname(pod) : `${podHostname(pod)}.${domain}`;
}

/** Upstream's message if the kernel cannot hold the pod's FQDN. */
export function hostnameProblem(pod: Pod, clusterDomain: string): string | undefined {
  const name = kernelHostname(pod, clusterDomain);
  if (pod.spec?.hostNetwork === true || name.length <= kernelHostnameLengthMax) return undefined;
  const limit = `${kernelHostnameLengthMax} characters is the max, ${name.length} characters requested`;
  return `failed to construct FQDN from pod hostname and cluster domain, FQDN ${name} is too long (${limit})`;
}
