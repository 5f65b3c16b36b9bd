// The datagrams of peer discovery. Anyone can send one, so nothing in them is trusted: an address is only used over
// TLS, and a generation only with its signature.
import { isIPv4 } from "node:net";
import { jsonFields } from "@keelson/base";
import type { Announcement, GenerationRecord, MachineSettings } from "@keelson/lifecycle";
import { isGenerationRecord } from "./generation-record.ts";

const formatVersion = 1;
const messageBytesMax = 1_400;

export type Peer = {
  readonly name: string;
  readonly address: string;
  /** `host:port`; only a control plane that may run has one. */
  readonly apiServer?: string;
};

export type DiscoveryMessage = {
  /** Hashes of the sender's CAs. One in common makes it a machine of the same cluster. */
  readonly cluster: readonly string[];
  /** The sender requests a reply. */
  readonly asks?: boolean;
  readonly machine: Peer;
  /** The sender is a store-only machine that may run. */
  readonly storeOnly?: boolean;
  /** The sender has a store member, and has heard of a newer generation. */
  readonly superseded?: boolean;
  /** A control plane that may run sends its own generation. Any other machine sends the newest that it has seen. */
  readonly generation?: GenerationRecord | undefined;
};

/** The part of a message that describes its sender. */
export type Sender = Pick<DiscoveryMessage, "machine" | "storeOnly" | "superseded" | "generation">;

export function senderOf(announcement: Announcement, { name, apiPort }: MachineSettings): Sender {
  const { address, servesApi, isStoreOnly, isSuperseded, generation } = announcement;
  const machine = { name, address, ...(servesApi && { apiServer: `${address}:${apiPort}` }) };
  return {
    machine,
    ...(isStoreOnly === true && { storeOnly: true }),
    ...(isSuperseded === true && { superseded: true }),
    generation,
  };
}

export function announcementOf({ machine, storeOnly, superseded = false, generation }: Sender): Announcement {
  return {
    address: machine.address,
    servesApi: machine.apiServer !== undefined,
    isSuperseded: superseded,
    generation,
    ...(storeOnly === true && { isStoreOnly: true }),
  };
}

export function encodeMessage(message: DiscoveryMessage): Buffer {
  return Buffer.from(JSON.stringify({ v: formatVersion, ...message }));
}

/** Undefined for anything else. */
export function decodeMessage(bytes: Uint8Array): DiscoveryMessage | undefined {
  if (bytes.length > messageBytesMax) return undefined;
  const fields: Partial<DiscoveryMessage & { readonly v: number }> = jsonFields(Buffer.from(bytes).toString("utf8"));
  const { v, cluster, asks, machine, storeOnly, superseded, generation } = fields;
  if (v !== formatVersion || !Array.isArray(cluster) || !isPeer(machine)) return undefined;
  if (generation !== undefined && !isGenerationRecord(generation)) return undefined;
  return {
    cluster,
    machine,
    ...(asks === true && { asks }),
    ...(storeOnly === true && { storeOnly }),
    ...(superseded === true && { superseded }),
    ...(generation && { generation }),
  };
}

/** The name ends up in a hosts file, and the addresses in configuration files. */
function isPeer(value: unknown): value is Peer {
  const { name, address, apiServer } = (value ?? {}) as Partial<Peer>;
  if (typeof name !== "string" || !/^[a-z0-9.-]{1,253}$/.test(name)) return false;
  if (typeof address !== "string" || !isIPv4(address)) return false;
  if (apiServer === undefined) return true;
  const port =
    typeof apiServer === "string" && apiServer.startsWith(`${address}:`) ? apiServer.slice(address.length + 1) : "";
  return /^[1-9]\d{0,4}$/.test(port) && Number(port) <= 65_535;
}
