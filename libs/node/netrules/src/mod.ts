// The public API of @keelson/netrules.
//
// policies: NetworkPolicies as rules for the pods of one node
export type { NftTable } from "./policies/nft-table.ts";
export { changeTable, replaceTable } from "./policies/nft-table.ts";
export { podTable } from "./policies/pod-table.ts";
export type { PolicyPod } from "./policies/policy-pod.ts";
export { addOnsOf, policyPodOf } from "./policies/policy-pod.ts";
export type { PolicyRules } from "./policies/policy-rules.ts";
export { rulesOfPolicy } from "./policies/policy-rules.ts";
// services: Services and EndpointSlices as kube-proxy's rules
export type { Family } from "./services/addresses.ts";
export { addressesOf, coversAddress, readAddress } from "./services/addresses.ts";
export { Claims } from "./services/claims.ts";
export type { Endpoint } from "./services/endpoints.ts";
export type { Forward } from "./services/forward.ts";
export { forwardsOf } from "./services/forward.ts";
export type { IptablesTables } from "./services/iptables.ts";
export { iptablesHooks, iptablesOf, isServiceChain } from "./services/iptables.ts";
export type { RuleOptions } from "./services/nft/dialect.ts";
export { dialects, serviceTable } from "./services/nft/dialect.ts";
export { removeTable, ServiceLedger } from "./services/nft/ledger.ts";
export type { TableListing } from "./services/nft/listing.ts";
export { readListing } from "./services/nft/listing.ts";
export type { Flow } from "./services/stale-flows.ts";
export { staleFlows } from "./services/stale-flows.ts";
export { type Reserved, reservedOf, withoutReserved } from "./services/reserved.ts";
export { challengeOf, type LostConnection, lostConnectionsIn, type NodePlaces } from "./resets/lost-connections.ts";
export { heardTimeoutMs, removeResetTable, resetTable, resetTableName } from "./resets/reset-table.ts";
// fence: the lease of pods that must never run twice, and its witnesses
export { type LeaseRules, leaseTable, leaseTableName, startTicket, type Ticket } from "./fence/lease-table.ts";
export { stampedReply, stampRequest } from "./fence/stamp.ts";
export {
  createWitnessTable,
  hasRecentStamp,
  type WitnessRules,
  witnessTable,
  witnessTableName,
} from "./fence/witness-table.ts";
