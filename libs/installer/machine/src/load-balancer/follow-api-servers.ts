// Watches the endpoints of the Service `kubernetes` for the list of API servers, and saves it for the next start: after
// a power cut a machine must find the others by itself.
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { type Endpoints, resources } from "@keelson/api";
import { AppError } from "@keelson/base";
import { type ApiClient } from "@keelson/control";
import { writeWhole } from "@keelson/adapters/whole-file";
import { hostOf, serversIn } from "../api/server-addresses.ts";
import type { MachineFiles } from "../files.ts";
import type { ApiServers } from "./api-servers.ts";

const retryMs = 2_000;
const rememberedMax = 9;
const namespace = "default";
const fieldSelector = "metadata.name=kubernetes";

export type FollowOptions = {
  readonly client: () => ApiClient;
  readonly servers: ApiServers;
  /** Where the list is kept. */
  readonly file: string;
  /** Control planes from before a restore: remembered only while the API names them. */
  readonly formerHosts: readonly string[];
  readonly isStopped: () => boolean;
  /** Called when the API responds, and when it stops responding. */
  readonly onAnswer: () => void;
  readonly onSilence: () => void;
  readonly onChange: () => void;
};

export function apiServersFile({ layout }: MachineFiles): string {
  return layout.data("api-servers.json");
}

/** The servers that were saved when this machine was last up. */
export function rememberedServers(file: string): readonly string[] {
  try {
    return JSON.parse(readFileSync(file, "utf8")) as readonly string[];
  } catch {
    return []; // first start
  }
}

export async function followApiServers(options: FollowOptions): Promise<void> {
  while (!options.isStopped()) {
    try {
      await follow(options);
    } catch (error) {
      if (!(error instanceof AppError)) throw error; // no server is up yet, or the watch was closed
    }
    options.onSilence();
    await sleep(retryMs, undefined, { ref: false });
  }
}

async function follow(options: FollowOptions): Promise<void> {
  const client = options.client();
  try {
    const listed = await client.list(resources.endpoints, { namespace, fieldSelector });
    if (!listed.ok) return;
    options.onAnswer();
    for (const endpoints of listed.object.items) take(endpoints, options);
    const revision = listed.object.revision;
    const watched = await client.watch(resources.endpoints, { namespace, fieldSelector, revision });
    if (!watched.ok) return;
    for await (const event of watched.object.events) {
      if (options.isStopped()) return watched.object.cancel();
      if (event.type === "ADDED" || event.type === "MODIFIED") take(event.object, options);
    }
  } finally {
    client.close();
  }
}

function take(endpoints: Endpoints, { servers, file, formerHosts, onChange }: FollowOptions): void {
  const found = serversIn(endpoints);
  // A cluster that is just starting has no endpoints yet.
  if (found.length === 0) return;
  // A server that was shut down leaves the endpoints, and may be the first one back.
  const earlier = rememberedServers(file).filter((server) => !formerHosts.includes(hostOf(server)));
  const kept = [...new Set([...found, ...earlier])].slice(0, Math.max(found.length, rememberedMax));
  try {
    writeWhole(file, `${JSON.stringify(kept)}\n`);
  } catch {
    // A full disk must not crash the agent. The next start finds the others by peer discovery.
  }
  if (found.toSorted().join() === servers.addresses.toSorted().join()) return;
  servers.set(found);
  onChange();
}
