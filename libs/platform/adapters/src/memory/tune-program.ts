// Applies a program's run-time settings of programs.json to this process.
import { getHeapStatistics } from "node:v8";
import { mappedFileBytes } from "../node/map-file.ts";
import { DeadBuffers } from "./dead-buffers.ts";
import type { MemorySettings } from "./programs.ts";
import { collectYoung, isGcTuningOn, setV8Flags } from "./v8.ts";

const state: {
  buffers: DeadBuffers | undefined;
  streamingCollections: number;
  isLoadCpuTime: boolean;
  favorsLatency: boolean;
} = {
  buffers: undefined,
  streamingCollections: 0,
  isLoadCpuTime: false,
  favorsLatency: false,
};

/** Call it when the program's code is loaded. It does nothing if GC tuning is off. */
export function tuneProgram(settings: MemorySettings): void {
  const { runtimeFlags = [], deadBufferMbMax, hasStreamingMode = false } = settings;
  if (!isGcTuningOn()) return;
  state.isLoadCpuTime = settings.isLoadCpuTime === true;
  state.favorsLatency = settings.favorsLatency === true && !process.execArgv.includes("--optimize-for-size");
  setV8Flags(runtimeFlags);
  if (deadBufferMbMax === undefined) return;
  state.buffers = new DeadBuffers({
    bytesMax: deadBufferMbMax * 1024 * 1024,
    measure: bufferBytes,
    collect: () => {
      if (hasStreamingMode) state.streamingCollections++;
      collectYoung();
    },
  });
}

/** Transports and files call this with the bytes that they have moved. It may run a young collection. */
export function countTraffic(bytes: number): void {
  state.buffers?.moved(bytes);
}

/** Returns the number of young collections that were forced since the last reset; 0 in a program without the streaming mode. */
export function streamingCollections(): number {
  return state.streamingCollections;
}

export function resetStreamingCollections(): void {
  state.streamingCollections = 0;
}

export function isLoadCpuTime(): boolean {
  return state.isLoadCpuTime;
}

export function favorsLatency(): boolean {
  return state.favorsLatency;
}

/** Returns the memory of all buffers. V8 counts mapped files too, which the kernel can drop at any time. */
export function bufferBytes(): number {
  return Math.max(0, getHeapStatistics().external_memory - mappedFileBytes());
}
