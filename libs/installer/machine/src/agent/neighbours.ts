// The other machines of the cluster, as this one knows them: API servers for its load balancer, control planes for its
// NATS server and store member, and the newest generation. The API says who there is. While it cannot be reached,
// machines ask each other.
import { existsSync, readFileSync, rmSync } from "node:fs";
import { isIPv4 } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { ApiClient } from "@keelson/control";
import { clusterIdOf, type Generation, generationOf, isNewer } from "@keelson/lifecycle";
import { otherHostsOf, sharedEndpointOf } from "../api/server-addresses.ts";
import { AddressBook, peerAddressesFile } from "../discovery/address-book.ts";
import type { DiscoveryMessage } from "../discovery/discovery-message.ts";
import {
  generationIn,
  type GenerationRecord,
  isAuthentic,
  loadGenerationRecord,
  saveGenerationRecord,
  signGeneration,
  verifyingKeys,
} from "../discovery/generation-record.ts";
import { PeerDiscovery } from "../discovery/peer-discovery.ts";
import type { MachineFiles } from "../files.ts";
import { ApiServers } from "../load-balancer/api-servers.ts";
import { askApiServers } from "../load-balancer/ask-api-server.ts";
import { apiServersFile, followApiServers, rememberedServers } from "../load-balancer/follow-api-servers.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { hostsWithStore, storeAccess } from "../store/store-access.ts";

/** A restored control plane tells the former ones at every tick, so one that starts hears of it within its exchange. */
const tickMs = 500;
const exchangeTicks = 3;
/** For former control planes that come back from a partition with a new address. */
const broadcastEveryTicks = 20;
/** Senders are not authenticated, so what they can add is bounded. */
const peersMax = 64;

export type NeighboursOptions = {
  readonly files: MachineFiles;
  readonly settings: MachineSettings;
  readonly client: () => ApiClient;
  /** The addresses of the other control planes have changed. */
  readonly onChange: () => void;
  readonly onNewGeneration: () => void;
};

export class Neighbours {
  readonly servers: ApiServers;
  readonly #book: AddressBook;
  readonly #options: NeighboursOptions;
  readonly #discovery: PeerDiscovery;
  /** Whether the control plane at an address is of this machine's generation, as it said during the last exchange. */
  readonly #isCurrent = new Map<string, boolean>();
  #newest: GenerationRecord | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;
  #isApiSilent = false;

  constructor(options: NeighboursOptions) {
    const { files, settings } = options;
    this.#options = options;
    this.#book = new AddressBook(peerAddressesFile(files));
    this.#newest = loadGenerationRecord(files);
    const known = [...rememberedServers(apiServersFile(files)), ...settings.apiServers];
    // A join that is rolled back removes the file while the agent stops.
    const ca = (): string => (existsSync(files.pki("ca.crt")) ? readFileSync(files.pki("ca.crt"), "utf8") : "");
    this.servers = new ApiServers(askApiServers(ca), settings.address, [...new Set(known)]);
    this.#discovery = new PeerDiscovery({
      address: settings.address,
      isAgent: true,
      ca,
      self: () => this.#self(),
      onMessage: (message) => this.#receive(message),
    });
  }

  /** Of the other control planes. */
  get hosts(): readonly string[] {
    return otherHostsOf(this.servers.addresses, this.#options.settings.address).filter((host) => isIPv4(host));
  }

  get newestGeneration(): Generation {
    return generationIn(this.#newest);
  }

  /** From now on this machine answers other machines, and announces its generation. */
  async listen(): Promise<void> {
    await this.#discovery.open();
    let ticks = 0;
    this.#timer = setInterval(() => {
      const isRestored = this.#runsControlPlane() && this.#options.settings.cluster.generation !== undefined;
      const broadcasts = isRestored && ++ticks % broadcastEveryTicks === 0;
      if (this.#isApiSilent || broadcasts) this.#discovery.ask(this.hosts);
      if (isRestored)
        this.#discovery.tell(this.#former().filter((host) => !this.hosts.includes(host) || this.#isApiSilent));
    }, tickMs).unref();
  }

  /** See `FencePorts`. */
  async exchange(): Promise<readonly string[]> {
    const { files, settings } = this.#options;
    this.#isCurrent.clear();
    for (let tick = 0; tick < exchangeTicks; tick++) {
      this.#discovery.ask([...this.hosts, ...this.#former()]);
      await sleep(tickMs);
    }
    // A former address may belong to a machine that has joined since. If it does not say so, the API has.
    const suspects = [...new Set([...this.#former(), ...this.#isCurrent.keys()])].filter(
      (host) => !(this.#isCurrent.get(host) ?? this.hosts.includes(host)),
    );
    return settings.cluster.generation === undefined ? [] : hostsWithStore(storeAccess(files, suspects));
  }

  /** Follows the list of API servers. */
  follow(): void {
    const { files, settings, client, onChange } = this.#options;
    const shared = sharedEndpointOf(settings);
    void followApiServers({
      client,
      servers: this.servers,
      file: apiServersFile(files),
      formerHosts: this.#former(),
      isStopped: () => this.#isClosed,
      onAnswer: () => (this.#isApiSilent = false),
      onSilence: () => {
        this.#isApiSilent = true;
        for (const server of rememberedServers(apiServersFile(files))) this.#addServer(server);
        // It leads to the control planes also when all of them are new, and on another network.
        if (shared !== undefined && settings.role === "worker") this.#addServer(shared);
      },
      onChange,
    });
  }

  close(): void {
    this.#isClosed = true;
    clearInterval(this.#timer);
    this.#discovery.close();
    this.servers.close();
  }

  #former(): readonly string[] {
    const { cluster, address } = this.#options.settings;
    return (cluster.formerControlPlanes ?? []).filter((host) => host !== address);
  }

  #runsControlPlane(): boolean {
    const { role, cluster } = this.#options.settings;
    return role === "control-plane" && !isNewer(this.newestGeneration, generationOf(cluster));
  }

  #self(): Pick<DiscoveryMessage, "machine" | "generation"> {
    const { files, settings } = this.#options;
    const { name, address, apiPort, cluster } = settings;
    if (!this.#runsControlPlane()) return { machine: { name, address }, generation: this.#newest };
    return {
      machine: { name, address, apiServer: `${address}:${apiPort}` },
      generation: signGeneration(files, cluster),
    };
  }

  #receive({ machine: { name, address, apiServer }, generation: record }: DiscoveryMessage): void {
    if (record !== undefined && !this.#accept(record)) return;
    if (apiServer === undefined) return;
    const { settings, onChange } = this.#options;
    const own = settings.role === "worker" ? this.newestGeneration : generationOf(settings.cluster);
    const isCurrent = !isNewer(own, generationIn(record));
    if (this.#isCurrent.size < peersMax) this.#isCurrent.set(address, isCurrent);
    if (!isCurrent) return;
    const hasMoved = this.#book.addresses.length < peersMax && this.#book.note(name, address);
    if (this.#addServer(apiServer) && hasMoved) onChange();
  }

  /** False for a record that is forged, or of another cluster. */
  #accept(record: GenerationRecord): boolean {
    const { files, settings, onNewGeneration } = this.#options;
    // The store token stood in for the ID once, and a worker never learned the token of a later restore.
    const knowsId = settings.role === "control-plane" || settings.cluster.id !== undefined;
    if (knowsId && record.cluster !== clusterIdOf(settings.cluster)) return false;
    if (record.signature === this.#newest?.signature) return !isNewer(record, this.#newest);
    const keys = verifyingKeys(files);
    if (!isAuthentic(record, keys)) return false;
    const isNews = isNewer(record, this.newestGeneration);
    // After a CA rotation the kept record would convince no other machine.
    const isFresher = !isNewer(this.newestGeneration, record) && this.#newest && !isAuthentic(this.#newest, keys);
    if (!isNews && isFresher !== true) return true;
    this.#newest = record;
    try {
      saveGenerationRecord(files, record);
    } catch {
      // With a full disk it still takes effect now, and the next start hears of it again.
    }
    if (!isNews) return true;
    if (settings.role === "worker" && isNewer(record, generationOf(settings.cluster))) {
      // Whatever still answers there is the cluster from before the restore.
      this.servers.cutAll();
      this.servers.set([]);
      rmSync(apiServersFile(files), { force: true });
    }
    onNewGeneration();
    return true;
  }

  #addServer(server: string): boolean {
    const known = this.servers.addresses;
    if (known.includes(server) || known.length >= peersMax) return false;
    this.servers.set([...known, server]);
    return true;
  }
}
