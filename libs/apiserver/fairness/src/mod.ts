// API priority and fairness: levels, flows, queues and seats.
export { defaultFlowSchemas, defaultPriorityLevels } from "./defaults.ts";
export type { Ticket } from "./dispatcher.ts";
export { Dispatcher } from "./dispatcher.ts";
export type { Level } from "./level.ts";
export { levelOf } from "./level.ts";
export type { Schema } from "./schema.ts";
export { flowOf, schemaMatches, schemaOf } from "./schema.ts";
export { seatsFor } from "./seats.ts";
