// Each cluster IP and node port of a Service has a key of its own in the store, and a cluster IP also has an IPAddress.
// They are created and deleted in the transaction that writes the Service. Their creation is conditional on their absence,
// so no two Services get the same one. Their deletion is conditional on the Service's revision, so it never hits a later
// owner. Only a second IPAddress is deleted just afterwards, because each needs a revision of its own.
import { childAt, type KubeObject, numberAt, objectsAt } from "@keelson/api";
import { AppError } from "@keelson/base";
import { withField } from "@keelson/rest";
import { nodePortComparesMax, reservationsPerWriteMax } from "../limits.ts";
import { deleteAlone, rewriteAlone } from "../storage/own-revision.ts";
import type { SystemWriteParts } from "../storage/system-writes.ts";
import type { Stored, Transaction } from "../storage/transaction.ts";
import {
  clusterIpsOf,
  ipAddressPrefix,
  isManaged,
  newIpAddress,
  parentKeyOf,
  serviceKeyOf,
  usesAddress,
} from "./ip-addresses.ts";

export const ipPrefix = "/registry/ranges/serviceips/";
export const portPrefix = "/registry/ranges/servicenodeports/";

export class Reservations {
  readonly #parts: SystemWriteParts;

  constructor(parts: SystemWriteParts) {
    this.#parts = parts;
  }

  /** Whether the cache has neither the reservation nor its IPAddress. */
  looksFree(key: string): boolean {
    const { objects } = this.#parts;
    if (objects.inCache(key) !== undefined) return false;
    return !key.startsWith(ipPrefix) || objects.inCache(addressKeyOf(key)) === undefined;
  }

  /** False is confirmed by the store. True may come from the cache, and is verified when the transaction commits. */
  async isFree(key: string, transaction: Transaction): Promise<boolean> {
    if ((await transaction.read(key, isAbsent)) !== undefined) return false;
    if (!key.startsWith(ipPrefix)) return true;
    const address = await transaction.read(addressKeyOf(key), isAbsent);
    return address === undefined || this.#isOrphan(address.object);
  }

  /** Reserves what only `service` uses, and releases what only `old` uses. */
  async update(service: KubeObject | undefined, old: KubeObject | undefined, transaction: Transaction): Promise<void> {
    const wanted = new Set(service && reservationsOf(service));
    const held = new Set(old && reservationsOf(old));
    const added = [...wanted].filter((key) => !held.has(key));
    const room = reservationsPerWriteMax - added.length;
    if (room < 0)
      throw new AppError(
        "store.too-large",
        `one request can allocate at most ${reservationsPerWriteMax} IPs and node ports`,
      );
    const dropped = [...held].filter((key) => !wanted.has(key)).slice(0, room);
    if (service !== undefined) await this.#reserve(added, service, transaction);
    if (old !== undefined) await this.#release(dropped, old, transaction);
  }

  async #reserve(keys: readonly string[], service: KubeObject, transaction: Transaction): Promise<void> {
    for (const key of keys) {
      transaction.put(key, { owner: service.metadata.uid, metadata: {} });
      if (key.startsWith(ipPrefix)) await this.#claimAddress(key, service, transaction);
    }
    for (const key of keys.filter((each) => each.startsWith(ipPrefix)).slice(1))
      transaction.afterCommit((revision) => rewriteAlone(this.#parts.objects, addressKeyOf(key), revision));
    await this.#requireFreePorts(
      keys.filter((key) => key.startsWith(portPrefix)),
      transaction,
    );
  }

  async #claimAddress(key: string, service: KubeObject, transaction: Transaction): Promise<void> {
    const addressKey = addressKeyOf(key);
    const address = newIpAddress(this.#parts.world, key.slice(ipPrefix.length), service);
    const existing = await transaction.read(addressKey, isAbsent);
    const orphan = existing !== undefined && (await this.#isOrphan(existing.object)) ? existing : undefined;
    transaction.require(key, 0);
    transaction.require(addressKey, orphan?.revision ?? 0);
    transaction.put(addressKey, orphan === undefined ? address : withField(orphan.object, "spec", address["spec"]));
  }

  /** A transaction has room for few compares. */
  async #requireFreePorts(keys: readonly string[], transaction: Transaction): Promise<void> {
    if (keys.length > nodePortComparesMax) return transaction.guardAbsent(portPrefix, keys);
    for (const key of keys) transaction.require(key, 0);
  }

  async #release(keys: readonly string[], service: KubeObject, transaction: Transaction): Promise<void> {
    const isOwn = (address: Stored | undefined): address is Stored =>
      address !== undefined && isManaged(address.object) && parentKeyOf(address.object) === serviceKeyOf(service);
    let isFirstAddress = true;
    for (const key of keys) {
      transaction.delete(key);
      if (!key.startsWith(ipPrefix)) continue;
      const address = await transaction.read(addressKeyOf(key), isOwn);
      if (!isOwn(address)) continue;
      transaction.require(addressKeyOf(key), address.revision);
      if (isFirstAddress) transaction.delete(addressKeyOf(key));
      else transaction.afterCommit(() => deleteAlone(this.#parts.objects, addressKeyOf(key), address.revision));
      isFirstAddress = false;
    }
  }

  /** Whether an allocator left the IPAddress behind, as those of earlier releases can. */
  async #isOrphan(address: KubeObject): Promise<boolean> {
    if (!isManaged(address)) return false;
    const parent = await this.#parts.objects.fresh(parentKeyOf(address));
    return !usesAddress(parent?.object, address);
  }
}

/** Store keys of a Service's reservations. */
export function reservationsOf(service: KubeObject): string[] {
  const spec = childAt(service, "spec");
  const ips = clusterIpsOf(service);
  const ports = objectsAt(spec, "ports")
    .map((port) => numberAt(port, "nodePort") ?? 0)
    .concat(numberAt(spec, "healthCheckNodePort") ?? 0)
    .filter((port) => port > 0);
  return [...ips.map((ip) => ipPrefix + ip), ...new Set(ports.map((port) => portPrefix + String(port)))];
}

function addressKeyOf(reservationKey: string): string {
  return ipAddressPrefix + reservationKey.slice(ipPrefix.length);
}

function isAbsent(stored: Stored | undefined): boolean {
  return stored === undefined;
}
