// Names that only Keelson's own packages share. No release promises them.
export { deviceReadiness } from "./devices/binding-conditions.ts";
export { usesDevices } from "./devices/claims.ts";
export { deviceBindingTimeoutMs } from "./limits.ts";
