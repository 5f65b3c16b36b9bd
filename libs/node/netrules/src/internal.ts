// Names that only Keelson's own packages share. No release promises them.
export type { LostConnection, NodePlaces } from "./resets/lost-connections.ts";
export { challengeOf, lostConnectionsIn } from "./resets/lost-connections.ts";
export { removeResetTable, resetTable, resetTableName } from "./resets/reset-table.ts";
