// The memory settings that Keelson's supervisor gives its processes, for a program that starts one itself.
import { memorySettings, supervisedHeapFlag } from "@keelson/adapters/memory";

/** The flags of any service. Those of an API server or a store member follow them on the command line. */
export const heapFlags: readonly string[] = [supervisedHeapFlag, ...memorySettings.default.nodeFlags];
export const apiserverNodeFlags: readonly string[] = memorySettings.apiserver.nodeFlags;
export const storeNodeFlags: readonly string[] = memorySettings.store.nodeFlags;
