// The memory settings of each program. The table is JSON, because the launcher reads it too, before Node.js can run
// TypeScript. The package's README gives the reason for each row.
import table from "./programs.json" with { type: "json" };

export type MemorySettings = {
  /** Flags that V8 takes only when the process starts. */
  readonly nodeFlags: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** Flags that the program sets while it runs. A sub-command of `keelson` needs them, because all share one process start. */
  readonly runtimeFlags?: readonly string[];
  /** The growth of buffer memory at which the program forces a young collection. */
  readonly deadBufferMbMax?: number;
  /** Whether a small heap gets more headroom while those collections are frequent. It trades memory for CPU time. */
  readonly hasStreamingMode?: boolean;
  /** Whether only CPU time counts as load. A program that waits for a core then keeps the small heap of a lightly loaded one. */
  readonly isLoadCpuTime?: boolean;
  /** Whether it takes more memory for fewer and shorter pauses. Starting it with --optimize-for-size overrules that. */
  readonly favorsLatency?: boolean;
};

export type MemoryProfile = keyof typeof table;

export const memorySettings: Readonly<Record<MemoryProfile, MemorySettings>> = table;

/**
 * Keelson's supervisor also limits the heap, because its processes share one machine. A program that is started alone keeps
 * V8's limit, which follows the memory of its machine or container.
 */
export const supervisedHeapFlag = "--max-old-space-size=2048";

/** Returns the settings of a service, by the name of its folder under services/. */
export function memorySettingsOfService(service: string): MemorySettings {
  return Object.hasOwn(table, service) ? table[service as MemoryProfile] : table.default;
}
