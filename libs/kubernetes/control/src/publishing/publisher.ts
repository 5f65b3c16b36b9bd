// Exposes a process outside the pod network as a Service, by maintaining the Service and an EndpointSlice with the
// process's address. Instances share the Service; each has its own slice, whose name is stable across restarts. Changes
// and deletions by others are reverted at the next resync.
import {
  type EndpointSlice,
  ipFamily,
  type ObjectLike,
  objectKey,
  resources,
  type ResourceType,
  type Service,
} from "@keelson/api";
import { AppError } from "@keelson/base";
import type { Clock, Logger, Scope } from "@keelson/ports";
import type { ApiClient, ApiOutcome } from "../client/contract.ts";
import { resyncMs, retryMs, withdrawTimeoutMs } from "./limits.ts";
import { externalIpsAnnotation, type Peers, removeLostInstances } from "./lost-instances.ts";

export type PublishedPort = {
  readonly name: string;
  readonly protocol: "TCP" | "UDP";
  /** The Service port. */
  readonly port: number;
  /** The target port, on which this process listens. */
  readonly realPort: number;
};

export type Publication = {
  readonly namespace: string;
  /** Name of the Service. */
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** If undefined, the cluster allocates one. */
  readonly clusterIp?: string | undefined;
  readonly externalIps?: readonly string[] | undefined;
  readonly ports: readonly PublishedPort[];
  /** IP address of this process, as nodes and pods reach it. */
  readonly address: string;
  /** Its address of the other family. With it, the Service is dual-stack and the instance has a slice for each family. */
  readonly secondaryAddress?: string | undefined;
  /** The node on which this process runs. That node's proxy then prefers this instance to the others. */
  readonly nodeName?: string | undefined;
  /** Tells instances apart; the same after a restart. */
  readonly instance: string;
};

export type PublisherWorld = {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly logger: Logger;
  /** With it, lost instances are removed, and this one publishes again at once if it is removed by mistake. */
  readonly peers?: Peers | undefined;
};

export type Publisher = {
  /** Whether the last resync succeeded. */
  readonly isPublished: boolean;
  /** Removes this instance's endpoint, so that new connections go to other instances. Has a short timeout. */
  withdraw(): Promise<void>;
};

/** Publishes until `withdraw`, or until the scope stops (which leaves the slice where it is). */
export function publish(world: PublisherWorld, scope: Scope, publication: Publication): Publisher {
  const own = scope.child("publishing");
  let isPublished = false;
  const { peers } = world;
  const ownSlice = sliceName(publication);
  const keys = perFamily(publication).map((one) => objectKey(one.namespace, sliceName(one)));
  if (peers !== undefined)
    scope.run("lost instances", () => removeLostInstances({ ...world, ...peers }, scope, { ...publication, ownSlice }));
  own.run("publish", async () => {
    while (!own.stopped) {
      const problem = await tryToPublish(world.client, publication);
      if (problem !== undefined && isPublished !== (problem === undefined))
        world.logger.log("warn", "not published", { service: publication.name, reason: problem });
      if (problem === undefined && !isPublished)
        world.logger.log("info", "published", { service: publication.name, address: publication.address });
      isPublished = problem === undefined;
      for (let waitedMs = 0; waitedMs < resyncMs && !own.stopped; waitedMs += retryMs) {
        await own.sleep(retryMs);
        if (!isPublished || (peers !== undefined && keys.some((key) => peers.slices.get(key) === undefined))) break;
      }
    }
  });
  return {
    get isPublished() {
      return isPublished;
    },
    withdraw: async () => {
      await own.stop();
      isPublished = false;
      try {
        await Promise.all(
          keys.map((key) => world.client.delete(resources.endpointslices, key, { timeoutMs: withdrawTimeoutMs })),
        );
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        world.logger.log("warn", "failed to remove this instance's endpoint", { reason: error.message });
      }
    },
  };
}

/** What went wrong, if anything. */
async function tryToPublish(client: ApiClient, publication: Publication): Promise<string | undefined> {
  try {
    const service = await keep(client, resources.services, serviceOf(await withOthers(client, publication)));
    if (!service.ok) return service.status.message;
    const { clusterIp } = publication;
    for (const one of perFamily(publication)) {
      const slice = await keep(client, resources.endpointslices, sliceOf(one, service.object));
      if (!slice.ok) return slice.status.message;
    }
    const actual = service.object.spec?.clusterIP;
    return clusterIp === undefined || clusterIp === actual
      ? undefined
      : `the Service has the address ${actual}, not ${clusterIp}`;
  } catch (error) {
    if (error instanceof AppError) return error.message;
    throw error;
  }
}

/** Preserves the external IPs that instances on other machines have added. */
async function withOthers(client: ApiClient, publication: Publication): Promise<Publication> {
  const { namespace, name, externalIps } = publication;
  if (externalIps === undefined) return publication;
  const present = await client.get(resources.services, objectKey(namespace, name));
  const known = (present.ok ? present.object.spec?.externalIPs : undefined) ?? [];
  return { ...publication, externalIps: [...new Set([...known, ...externalIps])] };
}

/** Creates the object, or updates the fields that differ from `wanted`. Other fields are preserved. */
async function keep<T extends ObjectLike>(client: ApiClient, type: ResourceType<T>, wanted: T): Promise<ApiOutcome<T>> {
  const key = objectKey(wanted.metadata?.namespace, wanted.metadata?.name ?? "");
  const present = await client.get(type, key);
  if (present.ok)
    return isSubset(present.object, wanted) ? present : client.patch(type, key, wanted, { type: "merge" });
  if (present.status.code !== 404) return present;
  const created = await client.create(type, wanted);
  // Another instance was faster.
  return !created.ok && created.status.reason === "AlreadyExists" ? client.get(type, key) : created;
}

/** Whether `wanted` is a subset of `present`; list items are compared the same way. */
function isSubset(present: unknown, wanted: unknown): boolean {
  if (typeof wanted !== "object" || wanted === null) return present === wanted;
  if (typeof present !== "object" || present === null) return false;
  if (Array.isArray(wanted) && (!Array.isArray(present) || present.length !== wanted.length)) return false;
  return Object.entries(wanted).every(
    ([name, value]) => value === undefined || isSubset((present as Readonly<Record<string, unknown>>)[name], value),
  );
}

/** One publication for each of the instance's slices. */
function perFamily(publication: Publication): readonly Publication[] {
  const { secondaryAddress: address, instance } = publication;
  if (address === undefined) return [publication];
  return [publication, { ...publication, address, instance: `${instance}-ipv${ipFamily(address)}` }];
}

function serviceOf(publication: Publication): Service {
  const { namespace, name, labels, clusterIp, externalIps, ports, secondaryAddress } = publication;
  return {
    apiVersion: "v1",
    kind: "Service",
    metadata: { namespace, name, labels },
    spec: {
      ...(clusterIp === undefined ? {} : { clusterIP: clusterIp }),
      ...(externalIps === undefined ? {} : { externalIPs: externalIps }),
      ...(secondaryAddress === undefined ? {} : { ipFamilyPolicy: "RequireDualStack" }),
      ports: ports.map(({ name: portName, protocol, port }) => ({ name: portName, protocol, port })),
    },
  };
}

function sliceName({ name, instance }: Publication): string {
  return `${name}-${instance.toLowerCase().replaceAll(/[^a-z0-9.-]+/g, "-")}`.slice(0, 253).replace(/[.-]+$/, "");
}

function sliceOf(publication: Publication, service: Service): EndpointSlice {
  const { namespace, name, address, externalIps, nodeName, ports } = publication;
  const place = nodeName === undefined ? {} : { nodeName, hints: { forNodes: [{ name: nodeName }] } };
  return {
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: {
      namespace,
      name: sliceName(publication),
      labels: { "kubernetes.io/service-name": name, "endpointslice.kubernetes.io/managed-by": "keelson" },
      ...(externalIps === undefined ? {} : { annotations: { [externalIpsAnnotation]: externalIps.join(",") } }),
      ownerReferences: [{ apiVersion: "v1", kind: "Service", name, uid: service.metadata.uid ?? "" }],
    },
    addressType: ipFamily(address) === 6 ? "IPv6" : "IPv4",
    endpoints: [{ addresses: [address], conditions: { ready: true, serving: true, terminating: false }, ...place }],
    ports: ports.map(({ name: portName, protocol, realPort }) => ({ name: portName, protocol, port: realPort })),
  };
}
