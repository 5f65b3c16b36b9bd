// Names that only Keelson's own packages share. No release promises them.
export { isClaimedResource } from "./devices/claimed-resources.ts";
export { type MemoryQos, podMemoryQos, protectedBytes } from "./resources/memory-qos.ts";
export { type NodeStalls, parsePsi, stallResources, type Stalls } from "./stats/pressure-stalls.ts";
export { type Cpu, exclusiveCpuCount, formatCpuList, parseCpuList, takeCpus } from "./resources/cpu-sets.ts";
export { sandboxResources } from "./resources/linux-resources.ts";
