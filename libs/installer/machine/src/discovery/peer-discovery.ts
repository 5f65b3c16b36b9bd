// How machines find each other without the API, over UDP: after addresses have changed, and after a restore. A message
// goes to the addresses that the sender knows, and to the broadcast address of each of its networks.
import { createSocket, type Socket } from "node:dgram";
import { networkInterfaces } from "node:os";
import { AppError, messageOf } from "@keelson/base";
import { certificatesIn } from "@keelson/pki";
import { isLoopback, machinePorts, openAddress } from "../listeners.ts";
import { authorityHash } from "../pki/authority-hash.ts";
import { decodeMessage, type DiscoveryMessage, encodeMessage, type Sender } from "./discovery-message.ts";

export type PeerDiscoveryOptions = {
  /** This machine's address. */
  readonly address: string;
  /** A command's socket has a port of its own beside the agent's, and answers no questions. */
  readonly isAgent: boolean;
  /** The CA certificates (PEM) of the cluster. */
  readonly ca: () => string;
  readonly self: () => Sender;
  readonly onMessage: (message: DiscoveryMessage) => void;
};

export class PeerDiscovery {
  readonly #options: PeerDiscoveryOptions;
  readonly #socket: Socket = createSocket({ type: "udp4", reuseAddr: true }).unref();
  #hashes = { ca: "", all: [] as readonly string[] };
  #isOpen = false;

  constructor(options: PeerDiscoveryOptions) {
    this.#options = options;
    this.#socket.on("message", (bytes, from) => {
      const message = decodeMessage(bytes);
      if (message === undefined || message.machine.address === options.address) return;
      if (!this.#cluster().some((hash) => message.cluster.includes(hash))) return;
      options.onMessage(message);
      if (message.asks === true && options.isAgent) this.#send(false, from.port, [from.address]);
    });
  }

  /** Rejects with AppError `net.address-in-use`. */
  async open(): Promise<void> {
    const { address, isAgent } = this.#options;
    const port = isAgent ? machinePorts.front : 0;
    await new Promise<void>((resolve, reject) => {
      this.#socket.on("error", (error) =>
        reject(new AppError("net.address-in-use", `cannot listen on UDP port ${port}: ${messageOf(error)}`)),
      );
      this.#socket.bind(port, openAddress(address), resolve);
    });
    this.#socket.setBroadcast(true);
    this.#isOpen = true;
  }

  /** To `addresses` and to all local networks. Every machine of the cluster that hears it answers. */
  ask(addresses: readonly string[]): void {
    // Machines that share one host's loopback have no network in common.
    const networks = isLoopback(this.#options.address) ? [] : broadcastAddresses();
    this.#send(true, machinePorts.front, [...addresses, ...networks]);
  }

  /** Like `ask`, without the broadcast. */
  askOnly(addresses: readonly string[]): void {
    this.#send(true, machinePorts.front, addresses);
  }

  tell(addresses: readonly string[]): void {
    this.#send(false, machinePorts.front, addresses);
  }

  close(): void {
    if (this.#isOpen) this.#socket.close();
    this.#isOpen = false;
  }

  #cluster(): readonly string[] {
    const ca = this.#options.ca();
    if (ca !== this.#hashes.ca) this.#hashes = { ca, all: certificatesIn(ca).map(authorityHash) };
    return this.#hashes.all;
  }

  #send(asks: boolean, port: number, addresses: readonly string[]): void {
    if (!this.#isOpen || port === 0) return;
    const bytes = encodeMessage({ cluster: this.#cluster(), ...this.#options.self(), ...(asks && { asks }) });
    // Every sender repeats itself, so a network that is down now needs no handling.
    for (const address of new Set(addresses)) this.#socket.send(bytes, port, address, () => undefined);
  }
}

function broadcastAddresses(): readonly string[] {
  const own = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses);
  return own.flatMap(({ family, internal, address, netmask }) => {
    if (family !== "IPv4" || internal) return [];
    const mask = netmask.split(".").map(Number);
    const parts = address.split(".").map(Number);
    return parts.map((part, i) => (part & (mask[i] ?? 255)) | (~(mask[i] ?? 255) & 255)).join(".");
  });
}
