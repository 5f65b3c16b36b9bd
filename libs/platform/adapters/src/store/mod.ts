// The adapters that a store member needs at startup. They have their own entry to shorten restarts, half of which would
// otherwise be spent loading unused libraries.
export { createGrpcClient } from "../grpc/rpc-client.ts";
export { createGrpcServer } from "../grpc/rpc-server.ts";
export { createNodeHttpServer } from "../http/server.ts";
export { readRevocationList } from "../identity/revocation-list.ts";
export { openLmdbStorage } from "../lmdb/lmdb-storage.ts";
export { lockDirectory } from "../node/directory-lock.ts";
export { lastWrittenMs } from "../node/last-written.ts";
export { diskSpace, requireFreeSpace } from "../node/free-space.ts";
export { mountPointOf } from "../node/mount-point.ts";
export { hasRestarted, restartProcess } from "../node/restart-process.ts";
export { writeWhole } from "../node/whole-file.ts";
export { createNodeNames } from "../node/names.ts";
export { useNativeCrc32c } from "../node/native-crc32c.ts";
export { createNodeNetProbe } from "../node/net-probe.ts";
export { runMain } from "../node/run-main.ts";
export { createNodeSecrets } from "../node/secrets.ts";
export { readTextFile } from "../node/text-file.ts";
export { createZstd } from "../node/zstd.ts";
export { withoutSyncs } from "../node/unsynced-disk.ts";
