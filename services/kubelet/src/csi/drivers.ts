// The CSI drivers that are registered on this node, and their description in the API: the CSINode, and the Node's topology labels
// and node ID annotation.
import { jsonEqual, resources, type CSINode, type CSINodeDriver, type Node, numberAt } from "@keelson/api";
import type { Init } from "@keelson/base";
import type { CsiCapabilities } from "@keelson/pods";
import type { RpcChannel, RpcMethod } from "@keelson/ports";
import { csi } from "@keelson/wire/external";
import { failureText, type Plugin, type PluginHandler } from "../plugins/plugin-registry.ts";
import { Semaphore } from "../pods/semaphore.ts";
import { callTimeoutMs, refreshMs } from "./limits.ts";
import { csiError, objectIfFound, objectOf, type CsiWorld } from "./world.ts";

export type Driver = {
  readonly can: CsiCapabilities;
  call<Request, Response>(method: RpcMethod<Request, Response>, request: Init<Request>): Promise<Response>;
};

type Registered = Driver & { readonly channel: RpcChannel; info: csi.NodeGetInfoResponse; nextInfoMs: number };

const nodeIdAnnotation = "csi.volume.kubernetes.io/nodeid";
const int32Max = 2 ** 31 - 1;

export class CsiDrivers implements PluginHandler {
  readonly #world: CsiWorld;
  readonly #onRegistered: (name: string) => void;
  readonly #drivers = new Map<string, Registered>();
  readonly #writing = new Semaphore(1);
  /** UID of the Node for which the API is up to date. */
  #describedUid: string | undefined;

  constructor(world: CsiWorld, onRegistered: (name: string) => void) {
    this.#world = world;
    this.#onRegistered = onRegistered;
  }

  /** Throws AppError if the driver is not registered. */
  get(name: string): Driver {
    const driver = this.#drivers.get(name);
    if (driver === undefined) throw csiError(`driver name ${name} not found in the list of registered CSI drivers`);
    return driver;
  }

  async register({ name, address, versions }: Plugin): Promise<void> {
    if (!versions.some((version) => /^v?1(\.|$)/.test(version)))
      throw csiError(`driver ${name} supports CSI ${versions.join(", ")}, and this kubelet needs version 1`);
    const channel = this.#world.rpc.connect(address, undefined);
    const call: Driver["call"] = async (method, request) => {
      const forget = this.#world.scope.onStop(() => channel.close());
      return await channel.unary(method, request, { timeoutMs: callTimeoutMs }).finally(forget);
    };
    const previous = this.#drivers.get(name);
    try {
      const info = await call(csi.Node.NodeGetInfo, {});
      if (info.nodeId === "") throw csiError(`driver ${name} reported an empty node ID`);
      const { capabilities } = await call(csi.Node.NodeGetCapabilities, {});
      const can = new Set(capabilities.flatMap(({ rpc }) => rpc?.type ?? []));
      await this.#describe([name, { can, call, channel, info, nextInfoMs: 0 }]);
    } catch (error) {
      channel.close();
      throw error;
    }
    previous?.channel.close();
    this.#onRegistered(name);
  }

  async deregister(name: string): Promise<void> {
    this.#drivers.get(name)?.channel.close();
    this.#drivers.delete(name);
    await this.#describe();
  }

  /** Repeats a failed write, describes a recreated Node, and asks drivers for their volume limit again. Throws AppError. */
  async sync(): Promise<void> {
    const { clock, logger, scope } = this.#world;
    for (const [name, driver] of this.#drivers) {
      if (clock.monoMs() < driver.nextInfoMs) continue;
      driver.nextInfoMs = Number.POSITIVE_INFINITY;
      scope.run("csi volume limit", () =>
        this.#refreshLimit(name, driver).catch((error: unknown) =>
          logger.log("warn", "failed to get a CSI driver's volume limit", { name, reason: failureText(error) }),
        ),
      );
    }
    if (this.#describedUid !== this.#world.node()?.metadata?.uid) await this.#describe();
  }

  async #refreshLimit(name: string, driver: Registered): Promise<void> {
    const { client, clock } = this.#world;
    let periodSeconds: number | undefined;
    try {
      periodSeconds = numberAt(
        objectIfFound(await client.get(resources.csidrivers, name))?.spec,
        "nodeAllocatableUpdatePeriodSeconds",
      );
      if (periodSeconds === undefined) return;
      const { maxVolumesPerNode } = await driver.call(csi.Node.NodeGetInfo, {});
      if (maxVolumesPerNode === driver.info.maxVolumesPerNode) return;
      driver.info = { ...driver.info, maxVolumesPerNode };
      await this.#describe();
    } finally {
      driver.nextInfoMs = clock.monoMs() + (periodSeconds === undefined ? refreshMs : periodSeconds * 1_000);
    }
  }

  /** A driver is added only once the API has accepted its description, so that a bad one does not block the others. */
  #describe(added?: readonly [string, Registered]): Promise<void> {
    return this.#writing.withPermit(async () => {
      const { client, nodeName } = this.#world;
      this.#describedUid = undefined;
      const drivers = new Map(added === undefined ? this.#drivers : [...this.#drivers, added]);
      const node = objectOf(await client.get(resources.nodes, nodeName));
      if (added !== undefined) checkTopology(node, added[1].info);
      await this.#writeNode(node, drivers);
      await this.#writeCsiNode(
        node,
        [...drivers].map(([name, { info }]) => entryOf(name, info)),
      );
      if (added !== undefined) this.#drivers.set(...added);
      this.#describedUid = node.metadata.uid;
    });
  }

  /** Topology labels stay when a driver goes, since volumes refer to them. */
  async #writeNode({ metadata }: Node, drivers: ReadonlyMap<string, Registered>): Promise<void> {
    const { client, nodeName } = this.#world;
    const ids = Object.fromEntries([...drivers].map(([name, { info }]) => [name, info.nodeId]));
    const annotation = drivers.size === 0 ? undefined : JSON.stringify(ids);
    const missing = [...drivers.values()]
      .flatMap(({ info }) => segmentsOf(info))
      .filter(([key]) => metadata.labels?.[key] === undefined);
    if (missing.length === 0 && metadata.annotations?.[nodeIdAnnotation] === annotation) return;
    const wanted = { labels: Object.fromEntries(missing), annotations: { [nodeIdAnnotation]: annotation ?? null } };
    objectOf(await client.patch(resources.nodes, nodeName, { metadata: wanted }, { type: "merge" }));
  }

  async #writeCsiNode(node: Node, drivers: readonly CSINodeDriver[]): Promise<void> {
    const { client, nodeName: name } = this.#world;
    const ownerReferences = [{ apiVersion: "v1", kind: "Node", name, uid: node.metadata.uid ?? "" }];
    let stored = objectIfFound(await client.get(resources.csinodes, name));
    if (stored === undefined) {
      const object: CSINode = {
        apiVersion: "storage.k8s.io/v1",
        kind: "CSINode",
        metadata: { name, ownerReferences },
        spec: { drivers },
      };
      return void objectOf(await client.create(resources.csinodes, object));
    }
    // An entry's node ID and topology keys are immutable, so one that has changed is removed first.
    const identity = (entry: CSINodeDriver) => [entry.name, entry.nodeID, entry.topologyKeys ?? []];
    const present: readonly CSINodeDriver[] = stored.spec.drivers ?? [];
    const isChanged = (entry: CSINodeDriver): boolean =>
      present.some((other) => other.name === entry.name && !jsonEqual(identity(other), identity(entry)));
    for (const entries of [drivers.filter((entry) => !isChanged(entry)), drivers]) {
      const next: CSINode = {
        ...stored,
        metadata: { ...stored.metadata, ownerReferences },
        spec: { drivers: entries },
      };
      if (!jsonEqual(stored, next)) stored = objectOf(await client.update(resources.csinodes, next));
    }
  }
}

function segmentsOf({ accessibleTopology }: csi.NodeGetInfoResponse): readonly (readonly [string, string])[] {
  return Object.entries(accessibleTopology?.segments ?? {});
}

function checkTopology({ metadata }: Node, info: csi.NodeGetInfoResponse): void {
  for (const [key, value] of segmentsOf(info)) {
    const present = metadata.labels?.[key] ?? value;
    if (present !== value)
      throw csiError(
        `detected topology value collision: driver reported "${key}":"${value}" but existing label is "${key}":"${present}"`,
      );
  }
}

function entryOf(name: string, info: csi.NodeGetInfoResponse): CSINodeDriver {
  const topologyKeys = segmentsOf(info)
    .map(([key]) => key)
    .sort();
  const count = Math.min(info.maxVolumesPerNode, int32Max);
  return {
    name,
    nodeID: info.nodeId,
    ...(topologyKeys.length > 0 ? { topologyKeys } : {}),
    ...(count > 0 ? { allocatable: { count } } : {}),
  };
}
