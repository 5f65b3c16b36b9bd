// NATS: the event bus and the log stores.
export { createNatsEventBus } from "./event-bus.ts";
export { openEventBus } from "./open-event-bus.ts";
export { openLogStores } from "./log-store.ts";
export { openMessageStream } from "./message-stream.ts";
