// A copy of a cluster in memory: the production API server with the snapshot's objects, on a virtual clock. It has no
// network, so nothing in it can reach the real cluster.
import { setImmediate as nextTurn } from "node:timers/promises";
import { type KubeObject, type Pod, resourceId, resources, stringAt, stringsAt } from "@keelson/api";
import { AppError, createPrng, messageOf, type Prng } from "@keelson/base";
import { type ApiClient, createInformers, type Informers } from "@keelson/control";
import type { OwnedScope } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { createInMemoryServer, type InMemoryServer } from "@keelson/service-apiserver";
import { createVirtualClock, silentTelemetry, type VirtualClock } from "@keelson/sim";
import { clientOver } from "../cluster/requests.ts";
import type { Snapshot } from "../cluster/snapshot.ts";
import { horizonMs, writesPerObject } from "../limits.ts";
import { withDirectWrites } from "./direct-writes.ts";
import { ObjectLog } from "./object-log.ts";
import { withRandomStartFraction } from "./start-times.ts";

/** An admission plugin that lacks its objects would reject every pod that names one. */
const pluginNeeds = {
  Priority: resources.priorityclasses,
  RuntimeClass: resources.runtimeclasses,
  ServiceAccount: resources.serviceaccounts,
};

/** The group of an owner that was not copied. The garbage collector leaves the dependents of unknown kinds alone. */
const absentGroup = "absent.keelson.dev";

export class Copy {
  readonly clock: VirtualClock;
  readonly prng: Prng;
  readonly scope: OwnedScope;
  readonly log: ObjectLog;
  readonly server: InMemoryServer;
  readonly client: ApiClient;
  readonly informers: Informers;
  readonly #snapshot: Snapshot;
  #objects = 0;
  #failure: AppError | undefined;

  constructor(snapshot: Snapshot, seed: string, { isUntracked = true } = {}) {
    const clock = createVirtualClock(() => nextTurn(), snapshot.takenMs);
    const prng = createPrng(seed);
    const random = prng.fork("entropy");
    const entropy = { bytes: (length: number) => new Uint8Array(length).map(() => random.below(256)) };
    const onFailure = (path: string, cause: unknown): void => {
      this.#failure ??= new AppError("plan.failed", `the simulation failed in ${path}: ${messageOf(cause)}`, { cause });
    };
    this.#snapshot = snapshot;
    this.clock = clock;
    this.prng = prng;
    this.scope = createScope("copy", { clock, onFailure });
    this.log = new ObjectLog(clock);
    this.server = createInMemoryServer(
      { clock, entropy, scope: this.scope, telemetry: silentTelemetry },
      { flags: flagsFor(snapshot), isUntracked, onChange: (change) => this.log.add(change) },
    );
    const client = { ...clientOver(this.server.request, clock), list: this.log.list };
    this.client = isUntracked ? withDirectWrites(client, this.server, this.log) : client;
    const { logger } = silentTelemetry;
    this.informers = createInformers({
      client: this.client,
      clock,
      prng: prng.fork("informers"),
      logger,
      follow: this.log.follow,
    });
  }

  async load(): Promise<void> {
    // The snapshot has definitions before their resources.
    const collections = [...this.#snapshot.collections.values()];
    const uids = new Set(
      collections.flatMap(({ objects }) => [...objects.values()].map(({ metadata }) => metadata.uid)),
    );
    const startTimes = this.prng.fork("start times");
    for (const { type, objects } of collections) {
      const kind = this.server.kinds().preferred(type.group, type.resource);
      if (kind === undefined) continue;
      for (const object of objects.values()) {
        const varied = resourceId(type) === "pods" ? withRandomStartFraction(object as Pod, startTimes) : object;
        await this.server.load(kind, withKnownOwners(varied, uids));
      }
    }
    this.#objects = this.log.revision;
    this.server.start();
  }

  /** Runs until nothing has happened for `quietMs`. False if a limit is reached first. */
  async comeToRest(quietMs: number, writesMax: number): Promise<boolean> {
    const { clock, log } = this;
    const startMs = clock.monoMs();
    const revisionMax = log.revision + writesMax + this.#objects * writesPerObject;
    const leftMs = (): number => Math.max(startMs, log.activeMs) + quietMs - clock.monoMs();
    const mustStop = (): boolean =>
      this.#failure !== undefined || log.revision > revisionMax || clock.monoMs() - startMs > horizonMs;
    while (leftMs() > 0 && !mustStop()) await clock.until(mustStop, leftMs());
    if (this.#failure !== undefined) throw this.#failure;
    return leftMs() <= 0;
  }

  /** Tasks that wait for a timer end only if the clock goes on. */
  async stop(): Promise<void> {
    let isStopped = false;
    const stopped = this.scope.stop().then(() => (isStopped = true));
    if (await this.clock.until(() => isStopped, horizonMs)) await stopped;
  }
}

function flagsFor({ collections, unlisted }: Snapshot): readonly string[] {
  const lacking = Object.entries(pluginNeeds).flatMap(([name, type]) => (unlisted.has(resourceId(type)) ? name : []));
  const disabled = ["MutatingAdmissionWebhook", "ValidatingAdmissionWebhook", ...lacking];
  const cidrs = stringsAt(
    collections.get(resourceId(resources.servicecidrs))?.objects.get("kubernetes"),
    "spec",
    "cidrs",
  );
  const isIpv6 = stringAt(collections.get("services")?.objects.get("default/kubernetes"), "spec", "clusterIP").includes(
    ":",
  );
  const anyRanges = isIpv6 ? ["fd00:96::/108", "10.96.0.0/12"] : ["10.96.0.0/12", "fd00:96::/108"];
  return [
    "--allow-privileged",
    `--disable-admission-plugins=${disabled.join(",")}`,
    `--service-cluster-ip-range=${anyRanges.slice(0, cidrs.length || 2).join(",")}`,
    "--service-node-port-range=1-65535",
  ];
}

/** An owner may be missing because it could not be listed, or was created between two lists. */
function withKnownOwners(object: KubeObject, uids: ReadonlySet<string | undefined>): KubeObject {
  const references = object.metadata.ownerReferences ?? [];
  if (references.every(({ uid }) => uids.has(uid))) return object;
  const ownerReferences = references.map((one) =>
    uids.has(one.uid) ? one : { ...one, apiVersion: `${absentGroup}/v1` },
  );
  return { ...object, metadata: { ...object.metadata, ownerReferences } };
}
