// Keeps the list of API servers behind this machine's load balancer. It watches the endpoints of the Service
// `kubernetes`, and saves them for the next start: after a power cut a machine must find the others by itself. While the
// API cannot be reached, peer discovery adds to the list.
import { rmSync } from "node:fs";
import { isIPv4 } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { tryReadText } from "@keelson/adapters/node";
import { writeWhole } from "@keelson/adapters/whole-file";
import { type Endpoints, resources } from "@keelson/api";
import { AppError, tryParseJson } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import { type ApiView, type MachineSettings, peersMax } from "@keelson/lifecycle";
import { hostOf, otherHostsOf, serversIn, sharedEndpointOf } from "../api/server-addresses.ts";
import type { MachineFiles } from "../files.ts";
import { trustedCas } from "../pki/shared-keys.ts";
import { ApiServers, type ApiServersOptions } from "./api-servers.ts";
import { askApiServers } from "./ask-api-server.ts";

const retryMs = 2_000;
const rememberedMax = 9;
const namespace = "default";
const fieldSelector = "metadata.name=kubernetes";

type TrackerOptions = Pick<ApiServersOptions, "say"> & {
  readonly files: MachineFiles;
  readonly settings: MachineSettings;
  /** The API has named other servers. */
  readonly onChange: () => void;
};

export class ApiServerTracker implements ApiView {
  readonly servers: ApiServers;
  readonly #files: MachineFiles;
  readonly #settings: MachineSettings;
  readonly #onChange: () => void;
  #isUnreachable = false;
  #isClosed = false;

  constructor({ files, settings, say, onChange }: TrackerOptions) {
    this.#files = files;
    this.#settings = settings;
    this.#onChange = onChange;
    const ask = askApiServers(() => trustedCas(files));
    this.servers = new ApiServers({ ask, own: settings.address, say }, knownApiServers(files, settings));
  }

  get hosts(): readonly string[] {
    return otherHostsOf(this.servers.addresses, this.#settings.address).filter((host) => isIPv4(host));
  }

  get isUnreachable(): boolean {
    return this.#isUnreachable || this.servers.isCutOff;
  }

  /** False when `server` is known already, or the list is full. */
  add(server: string): boolean {
    const known = this.servers.addresses;
    if (known.includes(server) || known.length >= peersMax) return false;
    this.servers.addUnconfirmed(server);
    return true;
  }

  dropAll(): void {
    this.servers.cutAll();
    this.servers.set([]);
    rmSync(apiServersFile(this.#files), { force: true });
  }

  /** Watches until it is closed. */
  async follow(connect: () => ApiClient): Promise<void> {
    const shared = sharedEndpointOf(this.#settings);
    while (!this.#isClosed) {
      try {
        await this.#watch(connect());
      } catch (error) {
        if (!(error instanceof AppError)) throw error; // no server is up yet, or the watch was closed
      }
      this.#isUnreachable = true;
      for (const server of rememberedServers(this.#files)) this.add(server);
      // It leads to the control planes also when all of them are new, and on another network.
      if (shared !== undefined && this.#settings.role === "worker") this.add(shared);
      await sleep(retryMs, undefined, { ref: false });
    }
  }

  close(): void {
    this.#isClosed = true;
    this.servers.close();
  }

  async #watch(client: ApiClient): Promise<void> {
    try {
      const listed = await client.list(resources.endpoints, { namespace, fieldSelector });
      if (!listed.ok) return;
      this.#isUnreachable = false;
      for (const endpoints of listed.object.items) this.#take(endpoints);
      const revision = listed.object.revision;
      const watched = await client.watch(resources.endpoints, { namespace, fieldSelector, revision });
      if (!watched.ok) return;
      for await (const event of watched.object.events) {
        if (this.#isClosed) return watched.object.cancel();
        if (event.type === "ADDED" || event.type === "MODIFIED") this.#take(event.object);
      }
    } finally {
      client.close();
    }
  }

  #take(endpoints: Endpoints): void {
    const found = serversIn(endpoints);
    // A cluster that is just starting has no endpoints yet.
    if (found.length === 0) return;
    // A server that was shut down leaves the endpoints, and may be the first one back. One from before a restore must not.
    const { address, cluster } = this.#settings;
    const former = (cluster.formerControlPlanes ?? []).filter((host) => host !== address);
    const earlier = rememberedServers(this.#files).filter((server) => !former.includes(hostOf(server)));
    const kept = [...new Set([...found, ...earlier])].slice(0, Math.max(found.length, rememberedMax));
    try {
      writeWhole(apiServersFile(this.#files), `${JSON.stringify(kept)}\n`);
    } catch {
      // A full disk must not crash the agent. The next start finds the others by peer discovery.
    }
    if (found.toSorted().join() === this.servers.addresses.toSorted().join()) return;
    this.servers.set(found);
    this.#onChange();
  }
}

export function apiServersFile({ layout }: MachineFiles): string {
  return layout.data("api-servers.json");
}

/** `host:port` of every API server that this machine's files name. */
export function knownApiServers(files: MachineFiles, { apiServers }: MachineSettings): readonly string[] {
  return [...new Set([...rememberedServers(files), ...apiServers])];
}

/** Those that the API has named. */
export function rememberedServers(files: MachineFiles): readonly string[] {
  return (tryParseJson(tryReadText(apiServersFile(files))) ?? []) as readonly string[];
}
