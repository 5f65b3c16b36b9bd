// The agent's side of peer discovery: runs the exchange of generations of `@keelson/lifecycle` with a socket, a timer
// and files, and learns from it where the other control planes are.
import { setTimeout as sleep } from "node:timers/promises";
import {
  type ApiView,
  type ExchangeEffect,
  exchangeTickMs,
  findOlderStores,
  type Generation,
  GenerationExchange,
  type GenerationRecord,
  type MachineSettings,
  peersMax,
  type Send,
} from "@keelson/lifecycle";
import type { MachineFiles } from "../files.ts";
import type { ApiServerTracker } from "../load-balancer/api-server-tracker.ts";
import { trustedCas } from "../pki/shared-keys.ts";
import { hostsWithStore, storeAccess } from "../store/store-access.ts";
import { AddressBook, peerAddressesFile } from "./address-book.ts";
import { announcementOf, type Peer, senderOf } from "./discovery-message.ts";
import { loadGenerationRecord, saveGenerationRecord, signaturesOf } from "./generation-record.ts";
import { PeerDiscovery } from "./peer-discovery.ts";

export type DiscoveryOptions = {
  readonly files: MachineFiles;
  readonly settings: MachineSettings;
  readonly apiServers: ApiServerTracker;
  /** Another control plane has a new address. */
  readonly onMove: () => void;
  readonly onSuperseded: () => void;
};

export class DiscoveryService {
  readonly #options: DiscoveryOptions;
  readonly #exchange: GenerationExchange;
  readonly #book: AddressBook;
  readonly #socket: PeerDiscovery;
  #silentNodes: readonly string[] = [];
  #timer: NodeJS.Timeout | undefined;

  constructor(options: DiscoveryOptions) {
    const { files, settings } = options;
    this.#options = options;
    this.#exchange = new GenerationExchange(settings, loadGenerationRecord(files), signaturesOf(files, settings));
    this.#book = new AddressBook(peerAddressesFile(files));
    this.#socket = new PeerDiscovery({
      address: settings.address,
      isAgent: true,
      ca: () => trustedCas(files),
      self: () => senderOf(this.#exchange.announcement(), settings),
      onMessage: (message) => {
        for (const effect of this.#exchange.receive(announcementOf(message))) this.#perform(effect, message.machine);
        // It may be a standby, and the only machine left to ask after a takeover.
        if (settings.role === "worker" && message.storeOnly === true) this.#note(message.machine);
      },
    });
  }

  get newestGeneration(): Generation {
    return this.#exchange.newest;
  }

  /** From now on this machine answers other machines, and announces its generation. */
  async listen(): Promise<void> {
    await this.#socket.open();
    this.#timer = setInterval(() => {
      for (const send of this.#exchange.tick(this.#view())) this.#send(send);
    }, exchangeTickMs).unref();
  }

  /** This control plane keeps announcing itself to these addresses, until the next call names others. */
  setSilentNodes(addresses: readonly string[]): void {
    this.#silentNodes = addresses;
  }

  findOlderStores(): Promise<readonly string[]> {
    const { files, apiServers } = this.#options;
    return findOlderStores(this.#exchange, {
      api: apiServers,
      send: (send) => this.#send(send),
      sleep,
      hostsWithStore: (hosts) => hostsWithStore(storeAccess(files, hosts)),
    });
  }

  close(): void {
    clearInterval(this.#timer);
    this.#socket.close();
  }

  #view(): ApiView {
    const { settings, apiServers } = this.#options;
    return {
      hosts: apiServers.hosts,
      isUnreachable: apiServers.isUnreachable,
      silentNodes: this.#silentNodes,
      heardFrom: settings.role === "worker" ? this.#book.addresses : [],
    };
  }

  #send({ to, asks }: Send): void {
    if (asks) this.#socket.ask(to);
    else this.#socket.tell(to);
  }

  #perform(effect: ExchangeEffect, sender: Peer): void {
    switch (effect.kind) {
      case "save":
        return this.#save(effect.record);
      case "halt":
        return this.#options.onSuperseded();
      case "drop-api-servers":
        return this.#options.apiServers.dropAll();
      case "use-api-server":
        return this.#use(sender);
    }
  }

  #save(record: GenerationRecord): void {
    try {
      saveGenerationRecord(this.#options.files, record);
    } catch {
      // With a full disk it still takes effect now, and the next start hears of it again.
    }
  }

  #use(peer: Peer): void {
    const { apiServers, onMove } = this.#options;
    const hasMoved = this.#note(peer);
    if (peer.apiServer !== undefined && apiServers.add(peer.apiServer) && hasMoved) onMove();
  }

  /** Returns whether the address is new. */
  #note({ name, address }: Peer): boolean {
    return this.#book.addresses.length < peersMax && this.#book.note(name, address);
  }
}
