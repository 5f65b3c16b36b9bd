// The simulator: deterministic implementations of the ports, driven by a seed.
export { MemoryStorage } from "./memory-storage.ts";
export { silentTelemetry } from "./silent-telemetry.ts";
// An in-memory disk with crashes, I/O errors and corruption.
export type { MemoryDisk } from "./memory-disk.ts";
export { createMemoryDisk } from "./memory-disk.ts";
// Files and mounts of a node in memory.
export type { MemoryMachine } from "./memory-machine.ts";
export { createMemoryMachine } from "./memory-machine.ts";
// An in-memory `nft`.
export type { MemoryNft } from "./memory-nft.ts";
export { createMemoryNft } from "./memory-nft.ts";
// Time and peers of a group in one process.
export type { VirtualClock } from "./virtual-clock.ts";
export { createVirtualClock } from "./virtual-clock.ts";
// The kernel: events in virtual time, processes, network, disk.
export { Scheduler } from "./scheduler.ts";
export { SimProcess } from "./sim-process.ts";
export { withoutHostTimeAndRandomness } from "./sentinel.ts";
export { SimNetwork } from "./sim-network.ts";
export { createSimNetProbe, createSimRpcClient, createSimRpcServer } from "./sim-rpc.ts";
export { createSimHttpClient, createSimHttpServer } from "./sim-http.ts";
export type { DiskCounts, DiskConditions } from "./sim-disk.ts";
export { createSimDisk, createSimStorage } from "./sim-disk.ts";
export { SimBusServers } from "./sim-bus.ts";
