// Applies the cluster's loaded images and registries file to the nodes of a local cluster, which share the host's archives.
import type { Server } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { messageOf } from "@keelson/base";
import {
  archivePath,
  archivesDirectory,
  NodeImages,
  readDesired,
  removeUnlistedArchives,
  type StoredRegistries,
  syncEveryMs,
} from "@keelson/components/images";
import type { Layout, Supervisor } from "@keelson/supervisor";
import { adminClient } from "../admin-client.ts";
import { reachableFromNodes } from "./host-relay.ts";
import type { RealNodes } from "./real-nodes.ts";

export type KeptImages = { readonly warnings: () => readonly string[]; readonly stop: () => void };

const hostsDirectory = "/etc/containerd/registries";
/** Failures are normal while the API servers start. */
const failuresTolerated = 8;

export function keepImages(nodes: RealNodes, layout: Layout, supervisor: Supervisor): KeptImages {
  const directory = archivesDirectory(layout);
  const stopping = new AbortController();
  const { signal } = stopping;
  const images = nodes.machines.map(
    ({ name, dataDirectory, runDirectory }, i) =>
      new NodeImages({
        name,
        socket: join(runDirectory, "containerd/containerd.sock"),
        withArchive: (digest, use) => use(archivePath(directory, digest)),
        runtime: {
          configFile: join(dataDirectory, "etc/containerd/config.toml"),
          hostsDirectory: { here: join(dataDirectory, hostsDirectory), inRuntime: hostsDirectory },
          restart: async () => {
            const runtime = `containerd-${i + 1}`;
            if (supervisor.states().some((state) => state.name === runtime && state.stopped)) return;
            await supervisor.act("stop", runtime);
            if (!signal.aborted) await supervisor.act("start", runtime);
          },
        },
      }),
  );
  const relays: Server[] = [];
  let warnings: readonly string[] = [];
  let registries: StoredRegistries | undefined;
  const sync = async (): Promise<void> => {
    const client = adminClient(layout);
    try {
      const desired = await readDesired(client);
      if (desired.registries?.version !== registries?.version) {
        for (const relay of relays.splice(0)) relay.close();
        registries = desired.registries && (await throughRelays(desired.registries, nodes, relays));
      }
      // Each node is waited for, also when another has failed.
      const results = await Promise.allSettled(
        images.map((node) => node.sync(client, { ...desired, registries }, signal)),
      );
      warnings = results.flatMap((result) => (result.status === "fulfilled" ? result.value : []));
      for (const result of results) if (result.status === "rejected") throw result.reason;
      await removeUnlistedArchives(directory, desired.archives);
    } finally {
      client.close();
    }
  };
  const run = async (): Promise<void> => {
    for (let failures = 0; !signal.aborted; await sleep(syncEveryMs, undefined, { ref: false })) {
      try {
        await sync();
        failures = 0;
      } catch (error) {
        if (++failures > failuresTolerated)
          warnings = [`could not apply the cluster's images and registries: ${messageOf(error)}`];
      }
    }
  };
  void run();
  return {
    warnings: () => warnings,
    stop: () => {
      stopping.abort();
      for (const relay of relays.splice(0)) relay.close();
    },
  };
}

/** A mirror on loopback means the host's loopback. Its credentials and TLS settings move with it to the relay's address. */
async function throughRelays(
  registries: StoredRegistries,
  { network }: RealNodes,
  relays: Server[],
): Promise<StoredRegistries> {
  const configs = { ...registries.configs };
  const moved = new Map<string, string>();
  for (const endpoint of new Set(Object.values(registries.mirrors).flat())) {
    const { url, relay } = await reachableFromNodes(endpoint, network);
    if (relay !== undefined) relays.push(relay);
    moved.set(endpoint, url);
    const config = configs[new URL(endpoint).host];
    if (config !== undefined) configs[new URL(url).host] = config;
  }
  const mirrors = Object.entries(registries.mirrors).map(
    ([host, urls]) => [host, urls.map((url) => moved.get(url) ?? url)] as const,
  );
  return { ...registries, configs, mirrors: Object.fromEntries(mirrors) };
}
