// The public API of @keelson/netrules.
//
// policies: NetworkPolicies as rules for the pods of one node
export type { NftChain, NftTable } from "./policies/nft-table.ts";
export { changeTable, replaceTable } from "./policies/nft-table.ts";
export type { PodNetworkView } from "./policies/pod-table.ts";
export { podTable } from "./policies/pod-table.ts";
export type { PolicyPod } from "./policies/policy-pod.ts";
export { addOnsOf, policyPodOf } from "./policies/policy-pod.ts";
export type { PodGroup, PolicyRules } from "./policies/policy-rules.ts";
export { rulesOfPolicy } from "./policies/policy-rules.ts";
// services: Services and EndpointSlices as kube-proxy's rules
export type { Family } from "./services/addresses.ts";
export { addressesOf, coversAddress, readAddress } from "./services/addresses.ts";
export { Claims } from "./services/claims.ts";
export type { Endpoint, ThisNode } from "./services/endpoints.ts";
export type { Forward } from "./services/forward.ts";
export { forwardsOf } from "./services/forward.ts";
export type { IptablesTables } from "./services/iptables.ts";
export { iptablesHooks, iptablesOf, iptablesPrefix, isServiceChain } from "./services/iptables.ts";
export type { RuleOptions } from "./services/nft/dialect.ts";
export { dialects, serviceTable } from "./services/nft/dialect.ts";
export { removeTable, ServiceLedger } from "./services/nft/ledger.ts";
export type { TableListing } from "./services/nft/listing.ts";
export { readListing } from "./services/nft/listing.ts";
export type { Protocol } from "./services/protocol.ts";
export type { Flow } from "./services/stale-flows.ts";
export { staleFlows } from "./services/stale-flows.ts";
export { type Reserved, reservedOf, withoutReserved } from "./services/reserved.ts";
