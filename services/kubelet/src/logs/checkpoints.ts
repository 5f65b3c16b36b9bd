// Remembers how far each run of a container has been shipped. Losing the file only makes the kubelet send lines again.
import { isJsonObject } from "@keelson/api";
import { text } from "@keelson/base";
import type { Disk } from "@keelson/ports";
import { writeAtomically } from "@keelson/process";

/** The pod as the API knows it: for a static pod, its mirror. */
export type ApiPod = { readonly uid: string; readonly resourceVersion: string };

/** `time` is that of the last line that was delivered. */
export type Checkpoint = ApiPod & { readonly time: string };

export async function loadCheckpoints(disk: Disk, path: string): Promise<ReadonlyMap<string, Checkpoint>> {
  try {
    const file = await disk.open(path, { readOnly: true });
    const bytes = await file.read(0, await file.size()).finally(() => file.close());
    const saved: unknown = JSON.parse(text(bytes));
    return new Map(Object.entries(isJsonObject(saved) ? saved : {}).filter(isCheckpoint));
  } catch {
    return new Map(); // the first start, or a file that a power cut left incomplete
  }
}

function isCheckpoint(entry: [string, unknown]): entry is [string, Checkpoint] {
  const [, value] = entry;
  return isJsonObject(value) && ["uid", "resourceVersion", "time"].every((name) => typeof value[name] === "string");
}

export async function saveCheckpoints(disk: Disk, path: string, json: string): Promise<void> {
  await writeAtomically(disk, { path, text: json, sync: false });
}
