// The Node process: clock, entropy, disk, telemetry and the entry point of binaries. Each sibling folder has its own
// entry, so a process spends memory and startup time only on the libraries that it uses.
export { describeBuild, sourceRevision } from "./build.ts";
export { createNodeClock } from "./clock.ts";
export { createNodeConnections } from "./connections.ts";
export { createNodeDatagrams } from "./datagrams.ts";
export { lastWrittenMs } from "./last-written.ts";
export { lockDirectory } from "./directory-lock.ts";
export { requireFreeSpace } from "./free-space.ts";
export { createNodeDisk } from "./disk.ts";
export { createNodeFileTree } from "./file-tree.ts";
export { createNodeEntropy } from "./entropy.ts";
export { interfaceAddresses } from "./interface-addresses.ts";
export { LifelineFollowers, serveHealth, splitAddress } from "./health-server.ts";
export { createNodeIcmpEcho } from "./icmp-echo.ts";
export { createNodeLifelines } from "./lifelines.ts";
export { createNodeNames } from "./names.ts";
export { createNodeNetProbe } from "./net-probe.ts";
export { createNodePrograms, createNodeTerminal } from "./programs.ts";
export type { BaseWorld, MainOptions, ParsedConfig } from "./run-main.ts";
export { productVersion, runMain } from "./run-main.ts";
export { createNodeSecrets } from "./secrets.ts";
export { journalVariable, stderrIsJournal, takeServiceManager } from "./service-manager.ts";
export { startGcTuning } from "../memory/gc-tuning.ts";
export { readTextFile } from "./text-file.ts";
export { writeWhole } from "./whole-file.ts";
export * from "../deprecated.ts";
export { sha256Hex } from "./sha256.ts";
