// Names that only Keelson's own packages share. No release promises them.
export {
  type EventLogAccess,
  eventLogAccessOf,
  eventLogFlags,
  natsAccessFlags,
  natsAccessOf,
  type NatsAccess,
} from "./nats-flags.ts";
export { monitoringAuthorization, monitoringUser } from "./monitoring-password.ts";
export { monitorNftables, ownTransaction } from "./nft-monitor.ts";
export { Turns } from "./turns.ts";
export { type ComponentDescription, createZPages, flagTexts, isLoopbackClient, type ZPages } from "./z-pages.ts";
