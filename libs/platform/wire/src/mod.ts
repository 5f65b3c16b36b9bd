// The words of the wire: one namespace per proto package, each message a type and a codec of the same name,
// each service a table of method descriptors.
export { ByteReader, type ExactInt64, NestingError, WireError } from "./byte-reader.ts";
export { ByteWriter } from "./byte-writer.ts";
export * as authpb from "./gen/authpb.ts";
export * as etcdserverpb from "./gen/etcdserverpb.ts";
export * as healthpb from "./gen/grpc-health-v1.ts";
export * as raftpb from "./gen/keelson-raft-v1.ts";
export * as storepb from "./gen/keelson-store-v1.ts";
export { erasedValue, erasesPrefix, erasuresPrefix, erasuresResource, isErasedValue } from "./history-keys.ts";
export { heldRevision, holdsPrefix, holdsSecrets, secretsPrefix } from "./history-keys.ts";
export type { BackupInventory, BackupPlace, SafetyCopy } from "./backup-inventory.ts";
export { backupInventoriesPrefix, inventoryIn, removalOf, rolloutCopyName } from "./backup-inventory.ts";
export { jsonMethods } from "./gen/json-table.ts";
export * as leasepb from "./gen/leasepb.ts";
export * as mvccpb from "./gen/mvccpb.ts";
export * as v3electionpb from "./gen/v3electionpb.ts";
export * as v3lockpb from "./gen/v3lockpb.ts";
export { JsonError, messageFromJson, messageToJson, messageToJsonPieces } from "./json-codec.ts";
export { otherResource, resourceOfKey } from "./resource-of-key.ts";
export type { Beacon, Envelope, RevisionEvent, RevisionRecord } from "./event-envelope.ts";
export { decodeBeacon, decodeEnvelope, encodeBeacon, encodeEnvelope, peekRevision } from "./event-envelope.ts";
export { withLastField } from "./message-parts.ts";
