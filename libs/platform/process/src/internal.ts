// Names that only Keelson's own packages share. No release promises them.
export {
  type EventLogAccess,
  eventLogAccessOf,
  eventLogFlags,
  natsAccessFlags,
  natsAccessOf,
  type NatsAccess,
} from "./nats-flags.ts";
export { Turns } from "./turns.ts";
export { type ComponentDescription, createZPages, flagTexts, isLoopbackClient, type ZPages } from "./z-pages.ts";
