// The kubelet's `/spec`: the machine, with the field names of cAdvisor's MachineInfo.
import type { Machine } from "./node-object.ts";

export function machineInfo({ cpus, memoryBytes, machineId, bootId }: Machine): object {
  return { num_cores: cpus, memory_capacity: memoryBytes, machine_id: machineId, boot_id: bootId };
}
