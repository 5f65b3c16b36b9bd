// The outcome of assigning addresses to one LoadBalancer Service, and the status that records it.
import {
  type AddressSource,
  formatTime,
  loadBalancerCondition,
  type LoadBalancerIngress,
  type Service,
} from "@keelson/api";

export type Assignment = {
  readonly addresses: readonly string[];
  /** Why an address that the Service needs is missing. */
  readonly problem?: string | undefined;
};

export function familiesOf({ spec }: Service): readonly (4 | 6)[] {
  return (spec?.ipFamilies ?? ["IPv4"]).map((family) => (family === "IPv6" ? 6 : 4));
}

const messages: Readonly<Record<AddressSource, string>> = {
  AddressPool: "The address is from the cluster's pool; one node at a time announces it",
  CloudAddressPool: "The address is from the cloud provider's pool; one node at a time announces it",
  NodeAddresses: "The addresses are those of the nodes",
};

/** The Service's status with this `ingress`. Without a source or an address, it has no condition of ours. */
export function statusWith(
  { status }: Service,
  next: { readonly ingress: readonly LoadBalancerIngress[]; readonly source: AddressSource | undefined },
  nowMs: number,
): NonNullable<Service["status"]> {
  const { ingress, source } = next;
  const present = status?.conditions ?? [];
  const conditions = present.filter(({ type }) => type !== loadBalancerCondition);
  if (source !== undefined && ingress.length > 0) {
    const index = present.findIndex(({ type }) => type === loadBalancerCondition);
    const lastTransitionTime = present[index]?.lastTransitionTime ?? formatTime(nowMs);
    const condition = { type: loadBalancerCondition, status: "True", reason: source, message: messages[source] };
    conditions.splice(index < 0 ? conditions.length : index, 0, { ...condition, lastTransitionTime });
  }
  return { loadBalancer: ingress.length === 0 ? {} : { ingress }, ...(conditions.length > 0 && { conditions }) };
}
