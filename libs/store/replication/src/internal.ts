// Names that only Keelson's own packages use. No release promises them.
export { hexId } from "./member.ts";
export { isReplica, isReplicaId, memberIdFrom } from "./replica-id.ts";
export { readStoppedMember, removeLog } from "./stopped-member.ts";
export { dialTargetOf } from "./store-url.ts";
