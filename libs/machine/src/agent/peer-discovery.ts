// How machines find each other when addresses have changed, after a power cut of all of them at once say: the one who misses
// somebody asks everybody on its networks, and machines of the same cluster answer. What is said is not believed but tried: who
// stands at an address must still show a certificate of the cluster.
import { createSocket, type Socket } from "node:dgram";
import { networkInterfaces } from "node:os";

const formatVersion = 1;
const messageBytesMax = 1_000;
const askEveryMs = 1_000;

export type Seen = {
  readonly name: string;
  readonly address: string;
  /** `host:port`; only control-plane machines have one. */
  readonly apiServer?: string;
};

export type LookoutOptions = {
  readonly port: number;
  /** Address to listen on. */
  readonly host: string;
  /** What machines of this cluster know, and no others: hashes of its authorities. One in common is enough. */
  readonly cluster: readonly string[];
  readonly self: Seen;
  readonly onSeen: (machine: Seen) => void;
};

type Message = {
  readonly v: number;
  readonly cluster: readonly string[];
  readonly asks?: boolean;
  readonly machine: Seen;
};

export class Lookout {
  readonly #options: LookoutOptions;
  readonly #socket: Socket;
  #asking: NodeJS.Timeout | undefined;

  constructor(options: LookoutOptions) {
    this.#options = options;
    this.#socket = createSocket({ type: "udp4", reuseAddr: true });
    // Without it a machine keeps the addresses that it knows.
    this.#socket.on("error", () => this.close());
    this.#socket.on("message", (bytes, from) => {
      const message = parse(bytes);
      if (message === undefined || message.machine.name === options.self.name) return;
      if (!message.cluster.some((hash) => options.cluster.includes(hash))) return;
      options.onSeen(message.machine);
      if (message.asks === true) this.#send(false, from.port, [from.address]);
    });
    this.#socket.bind(options.port, options.host, () => this.#socket.setBroadcast(true));
    this.#socket.unref();
  }

  /** Asks again and again until `isFound`. */
  askUntil(isFound: () => boolean): void {
    if (this.#asking !== undefined) return;
    const ask = (): void => {
      if (isFound()) this.#rest();
      else this.#send(true, this.#options.port, broadcastAddresses());
    };
    this.#asking = setInterval(ask, askEveryMs).unref();
    ask();
  }

  close(): void {
    this.#rest();
    this.#socket.removeAllListeners("message");
    try {
      this.#socket.close();
    } catch {
      // it was never open, or is closed already
    }
  }

  #rest(): void {
    clearInterval(this.#asking);
    this.#asking = undefined;
  }

  #send(asks: boolean, port: number, addresses: readonly string[]): void {
    const { cluster, self } = this.#options;
    const message: Message = { v: formatVersion, cluster, machine: self, ...(asks ? { asks } : {}) };
    const bytes = Buffer.from(JSON.stringify(message));
    // A network that is down now is asked again in a moment.
    for (const address of addresses) this.#socket.send(bytes, port, address, () => undefined);
  }
}

/** Undefined for what is no message of this kind. */
function parse(bytes: Uint8Array): Message | undefined {
  if (bytes.length > messageBytesMax) return undefined;
  try {
    const message = JSON.parse(Buffer.from(bytes).toString("utf8")) as Partial<Message> | null;
    const { name, address, apiServer = "" } = message?.machine ?? {};
    const isText = [name, address, apiServer].every((text) => typeof text === "string");
    const isOurs = message?.v === formatVersion && Array.isArray(message.cluster);
    return isOurs && isText && isAddress(address) ? (message as Message) : undefined;
  } catch {
    return undefined;
  }
}

function isAddress(text: string | undefined): boolean {
  return /^\d{1,3}(\.\d{1,3}){3}$/.test(text ?? "");
}

/** Of every network that this machine is on. */
function broadcastAddresses(): readonly string[] {
  const own = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses);
  return own.flatMap(({ family, internal, address, netmask }) => {
    if (family !== "IPv4" || internal) return [];
    const mask = netmask.split(".").map(Number);
    const parts = address.split(".").map(Number);
    return parts.map((part, i) => (part & (mask[i] ?? 255)) | (~(mask[i] ?? 255) & 255)).join(".");
  });
}
