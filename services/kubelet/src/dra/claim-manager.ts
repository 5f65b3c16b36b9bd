// Prepares the resource claims of this node's pods, and unprepares a claim when its last pod is over. A claim is
// recorded on disk before its drivers are called, so a restarted kubelet can still unprepare it. A device is never
// prepared for a new claim while an old claim that is no longer used still has it.
import {
  type Container,
  isReservedFor,
  type Pod,
  resourceClaimsOf,
  type ResourceResourceClaim as ResourceClaim,
  resources,
} from "@keelson/api";
import { AppError, text, tryParseJson } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import type { Clock, FileTree, Logger, Scope } from "@keelson/ports";
import type { dra, podresources } from "@keelson/wire/external";
import { failureText } from "../plugins/plugin-registry.ts";
import { makeDirectories } from "../volumes/directories.ts";
import { writeRecord } from "../volumes/write-record.ts";
import type { PodClaims } from "./contract.ts";
import type { DraDrivers } from "./drivers.ts";
import { unpreparePollMs, unprepareRetryMs } from "./limits.ts";

export type ClaimManagerWorld = {
  readonly client: Pick<ApiClient, "get">;
  readonly clock: Clock;
  readonly drivers: Pick<DraDrivers, "prepare" | "unprepare">;
  readonly files: FileTree;
  readonly logger: Logger;
  /** `--root-dir`. */
  readonly root: string;
  readonly runtime: { version(): Promise<{ readonly runtimeName: string; readonly runtimeVersion: string }> };
  /** Whether the pod runs, or may still run. */
  readonly isActive: (podUid: string) => boolean;
};

/** What is kept on disk. `devices` are `driver/pool/device`. */
type ClaimRecord = {
  readonly claim: dra.Claim;
  readonly devices: readonly string[];
  readonly pods: readonly string[];
  /** What the drivers have prepared, for the pod resources API. */
  readonly resources?: readonly podresources.ClaimResource[] | undefined;
};

type Entry = {
  /** Undefined: no driver has anything of the claim. */
  record: ClaimRecord | undefined;
  /** Known only to the kubelet process that asked the drivers. */
  prepared: readonly dra.Device[] | undefined;
  /** Calls about one claim never overlap. */
  turn: Promise<unknown>;
  waiting: number;
  retryAtMs: number;
};

export class ClaimManager implements PodClaims {
  readonly #world: ClaimManagerWorld;
  readonly #directory: string;
  readonly #entries = new Map<string, Entry>();
  #loaded: Promise<void> | undefined;

  constructor(world: ClaimManagerWorld) {
    this.#world = world;
    this.#directory = `${world.root}/resource-claims`;
  }

  async prepare(pod: Pod): Promise<void> {
    await this.#prepareAll(pod);
  }

  async cdiDevices(pod: Pod, container: Container): Promise<readonly string[]> {
    const byClaim = await this.#prepareAll(pod);
    const names = claimsOfContainer(pod, container).flatMap(({ name, request = "" }) =>
      (byClaim.get(name) ?? [])
        .filter(
          ({ requestNames: all }) =>
            request === "" || all.length === 0 || all.some((one) => one.split("/")[0] === request),
        )
        .flatMap(({ cdiDeviceIds }) => cdiDeviceIds),
    );
    return [...new Set(names)];
  }

  /** The container's claims that have been prepared. Calls no driver. */
  async describe(pod: Pod, container: Container): Promise<readonly podresources.DynamicResource[]> {
    await this.#load();
    const used = claimsOfContainer(pod, container).map(({ name }) => name);
    const keys = resourceClaimsOf(pod).flatMap(({ name, key }) => (used.includes(name) ? [key] : []));
    return [...this.#entries.values()].flatMap(({ record }) => {
      if (record?.resources === undefined || !record.pods.includes(pod.metadata.uid ?? "")) return [];
      const { name: claimName, namespace: claimNamespace } = record.claim;
      const isUsed = keys.includes(`${claimNamespace}/${claimName}`);
      return isUsed ? [{ claimName, claimNamespace, claimResources: record.resources }] : [];
    });
  }

  /** Unprepares unused claims until the scope stops. */
  async follow(scope: Scope): Promise<void> {
    const { clock, logger } = this.#world;
    const warn = (error: unknown): void =>
      logger.log("warn", "failed to unprepare resource claims", { reason: failureText(error) });
    while (!scope.stopped) {
      const isLoaded = await this.#load().then(() => true, warn);
      for (const [uid, entry] of this.#entries) {
        if (entry.waiting > 0 || entry.retryAtMs > clock.monoMs() || !this.#isUnused(entry)) continue;
        entry.retryAtMs = clock.monoMs() + unprepareRetryMs;
        scope.run("unprepare", () => this.#unprepareIfUnused(uid).catch(warn));
      }
      await scope.sleep(isLoaded === true ? unpreparePollMs : unprepareRetryMs);
    }
  }

  /** The devices by the claim's name in the pod. */
  async #prepareAll(pod: Pod): Promise<ReadonlyMap<string, readonly dra.Device[]>> {
    await this.#load();
    const podUid = pod.metadata.uid ?? "";
    const byClaim = new Map<string, readonly dra.Device[]>();
    for (const { name, key } of resourceClaimsOf(pod)) {
      if (key === undefined) throw refusal(`the ResourceClaim for ${name} has not been created yet`);
      // A container must be able to restart while the API is unreachable.
      const known = this.#entries.values().find(({ record, prepared }) => {
        const isSame = `${record?.claim.namespace}/${record?.claim.name}` === key;
        return isSame && prepared !== undefined && record?.pods.includes(podUid);
      });
      byClaim.set(name, known?.prepared ?? (await this.#prepareClaim(await this.#fetch(key, podUid), podUid)));
    }
    if ([...byClaim.values()].flat().some(({ cdiDeviceIds }) => cdiDeviceIds.length > 0)) await this.#requireCdi();
    return byClaim;
  }

  async #fetch(key: string, podUid: string): Promise<ResourceClaim> {
    const found = await this.#world.client.get(resources.resourceclaims, key);
    if (!found.ok) throw refusal(`cannot get ResourceClaim ${key}: ${found.status.message}`);
    if (!isReservedFor(found.object, podUid)) throw refusal(`ResourceClaim ${key} is not reserved for this pod`);
    return found.object;
  }

  async #prepareClaim({ metadata, status }: ResourceClaim, podUid: string): Promise<readonly dra.Device[]> {
    const { namespace = "", name = "", uid = "" } = metadata;
    const claim = { namespace, name, uid };
    const devices = (status?.allocation?.devices?.results ?? []).map(
      (one) => `${one.driver}/${one.pool}/${one.device}`,
    );
    const isReallocated = (entry: Entry): boolean =>
      entry.record !== undefined && entry.record.devices.join() !== devices.join();
    for (const [other, entry] of [...this.#entries]) {
      const conflicts = other === uid ? isReallocated(entry) : entry.record?.devices.some((id) => devices.includes(id));
      if (conflicts === true && this.#isUnused(entry)) await this.#unprepareIfUnused(other);
    }
    return await this.#inTurn(uid, async (entry) => {
      if (isReallocated(entry)) throw refusal(`an earlier pod still uses other devices of ResourceClaim ${name}`);
      const pods = [...new Set([...(entry.record?.pods.filter(this.#world.isActive) ?? []), podUid])];
      const record = { claim, devices, pods, resources: entry.record?.resources };
      await this.#save(record);
      entry.record = record;
      if (entry.prepared !== undefined) return entry.prepared;
      const prepared: dra.Device[] = [];
      const described: podresources.ClaimResource[] = [];
      for (const driverName of driversOf(devices))
        for (const device of await this.#world.drivers.prepare(driverName, claim)) {
          const { poolName, deviceName, cdiDeviceIds } = device;
          prepared.push(device);
          described.push({ driverName, poolName, deviceName, cdiDevices: cdiDeviceIds.map((id) => ({ name: id })) });
        }
      entry.record = { ...record, resources: described };
      await this.#save(entry.record);
      entry.prepared = prepared;
      return prepared;
    });
  }

  #isUnused({ record }: Entry): boolean {
    return record?.pods.some(this.#world.isActive) === false;
  }

  #unprepareIfUnused(uid: string): Promise<void> {
    return this.#inTurn(uid, async (entry) => {
      const { record } = entry;
      if (record === undefined || !this.#isUnused(entry)) return;
      entry.prepared = undefined;
      for (const driver of driversOf(record.devices)) await this.#world.drivers.unprepare(driver, record.claim);
      await this.#world.files.remove(`${this.#directory}/${uid}.json`);
      entry.record = undefined;
    });
  }

  async #inTurn<T>(uid: string, task: (entry: Entry) => Promise<T>): Promise<T> {
    const entry = this.#entries.get(uid) ?? newEntry(undefined);
    this.#entries.set(uid, entry);
    entry.waiting++;
    const result = entry.turn.then(() => task(entry));
    entry.turn = Promise.allSettled([result]);
    try {
      return await result;
    } finally {
      if (--entry.waiting === 0 && entry.record === undefined) this.#entries.delete(uid);
    }
  }

  /** An older runtime would start the container without its devices. */
  async #requireCdi(): Promise<void> {
    const { runtimeName, runtimeVersion } = await this.#world.runtime.version();
    if (runtimeName === "containerd" && /^v?1\.[0-6]\./.test(runtimeVersion))
      throw refusal(
        `the devices need CDI, which containerd ${runtimeVersion} lacks: use containerd 2, or 1.7 with enable_cdi`,
      );
  }

  async #save(record: ClaimRecord): Promise<void> {
    const { files } = this.#world;
    await makeDirectories(files, this.#directory);
    await writeRecord(files, `${this.#directory}/${record.claim.uid}.json`, JSON.stringify(record));
  }

  #load(): Promise<void> {
    this.#loaded ??= this.#readRecords().catch((error: unknown) => {
      this.#loaded = undefined;
      throw error;
    });
    return this.#loaded;
  }

  async #readRecords(): Promise<void> {
    const { files, logger } = this.#world;
    if ((await files.look(this.#directory)) === undefined) return;
    for (const name of await files.list(this.#directory)) {
      const path = `${this.#directory}/${name}`;
      const record = name.endsWith(".json") ? parseRecord(await files.read(path)) : undefined;
      if (record !== undefined) this.#entries.set(record.claim.uid, newEntry(record));
      else {
        logger.log("warn", "removing an incomplete record of a resource claim", { path });
        await files.remove(path);
      }
    }
  }
}

/** The claim that provides a pod's extended resources has the empty name. */
function claimsOfContainer(
  { status }: Pod,
  container: Container,
): readonly { readonly name: string; readonly request?: string | undefined }[] {
  const mappings = status?.extendedResourceClaimStatus?.requestMappings ?? [];
  const own = mappings.filter(({ containerName }) => containerName === container.name);
  return [
    ...(container.resources?.claims ?? []),
    ...own.map(({ requestName }) => ({ name: "", request: requestName })),
  ];
}

/** Undefined for a file that a power failure cut short. */
function parseRecord(bytes: Uint8Array): ClaimRecord | undefined {
  return tryParseJson(text(bytes)) as ClaimRecord | undefined;
}

function newEntry(record: ClaimRecord | undefined): Entry {
  return { record, prepared: undefined, turn: Promise.resolve(), waiting: 0, retryAtMs: 0 };
}

function driversOf(devices: readonly string[]): ReadonlySet<string> {
  return new Set(devices.map((id) => id.slice(0, id.indexOf("/"))));
}

function refusal(message: string): AppError {
  return new AppError("kubelet.plugin", message);
}
