// The part of a pod that NetworkPolicies use. Host-network pods are left out because they have no address of their own,
// and terminated pods because their address may have been reused.
//
// Cluster add-ons (DNS, ingress) may run outside the pod network. Users write policies for the kube-system pods that
// other clusters have, so each add-on is represented as a pod with the labels of its Service.
import { canonicalAddress, ipFamily, type EndpointSlice, type Pod, type Service } from "@keelson/api";
import type { Family } from "../services/addresses.ts";

export type PolicyPod = {
  readonly namespace: string;
  readonly labels: Readonly<Record<string, string>>;
  /** In canonical form. A dual-stack pod is one PolicyPod for each family. */
  readonly address: string;
  readonly nodeName: string;
  /** Named container ports as `tcp/http` → 8080. */
  readonly ports: ReadonlyMap<string, number>;
  /** The creation time. If two pods have the same address, the newer one owns it. */
  readonly created: string;
  /** True for an add-on that is represented as a pod. */
  readonly isAddOn: boolean;
};

/** Undefined for a pod to which policies do not apply, or not yet. */
export function policyPodOf(pod: Pod, family: Family = 4): PolicyPod | undefined {
  const { metadata, spec, status } = pod;
  if (spec?.hostNetwork === true || status?.phase === "Succeeded" || status?.phase === "Failed") return undefined;
  const addresses = [status?.podIP ?? "", ...(status?.podIPs ?? []).map(({ ip }) => ip)];
  const [address] = ofFamily(addresses, family);
  if (address === undefined) return undefined;
  const ports = new Map<string, number>();
  const sidecars = (spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === "Always");
  for (const container of [...(spec?.containers ?? []), ...sidecars])
    for (const { name, protocol, containerPort } of container.ports ?? []) {
      const id = `${(protocol ?? "TCP").toLowerCase()}/${name ?? ""}`;
      if (name !== undefined && !ports.has(id)) ports.set(id, containerPort);
    }
  return {
    namespace: metadata?.namespace ?? "",
    labels: metadata?.labels ?? {},
    address,
    nodeName: spec?.nodeName ?? "",
    ports,
    created: metadata?.creationTimestamp ?? "",
    isAddOn: false,
  };
}

/** The add-ons: endpoints of Services without a selector that are not pods. */
export function addOnsOf(
  services: readonly Service[],
  slices: readonly EndpointSlice[],
  family: Family = 4,
): readonly PolicyPod[] {
  return slices.flatMap((slice) => {
    const { namespace = "", labels } = slice.metadata ?? {};
    const name = labels?.["kubernetes.io/service-name"];
    const service = services.find(({ metadata }) => metadata?.name === name && metadata?.namespace === namespace);
    if (service === undefined || Object.keys(service.spec?.selector ?? {}).length > 0) return [];
    const ports = (slice.ports ?? []).flatMap(({ name: port, protocol, port: number }): [string, number][] =>
      number === undefined ? [] : [[`${(protocol ?? "TCP").toLowerCase()}/${port ?? ""}`, number]],
    );
    return slice.endpoints
      .filter(({ targetRef }) => targetRef?.kind !== "Pod")
      .flatMap(({ addresses }) => ofFamily(addresses, family))
      .map((address) => ({
        namespace,
        labels: service.metadata?.labels ?? {},
        address,
        nodeName: "",
        ports: new Map(ports),
        created: "",
        isAddOn: true,
      }));
  });
}

function ofFamily(addresses: readonly string[], family: Family): readonly string[] {
  return addresses
    .filter((address) => ipFamily(address) !== undefined)
    .map(canonicalAddress)
    .filter((address) => address.includes(":") === (family === 6));
}
