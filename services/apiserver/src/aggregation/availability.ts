// Computes the Available condition of an APIService from its Service, its endpoints and its discovery response. The
// reasons and messages are upstream's.
import { childAt, formatTime, internalError, jsonEqual, numberAt, objectsAt, parseJson, stringAt } from "@keelson/api";
import { AppError, messageOf, text } from "@keelson/base";
import type { Clock, HttpClientResponse } from "@keelson/ports";
import { withField } from "@keelson/rest";
import { readResponseBody } from "../egress/response-body.ts";
import { endpointsOf, type ServiceEndpoint } from "../egress/service-endpoints.ts";
import type { Modification, ObjectStore } from "../storage/object-store.ts";
import { systemCause } from "../storage/system-writes.ts";
import type { ApiserverWorld } from "../world.ts";
import type { Aggregation } from "./aggregation.ts";
import { discoveryBytesMax, discoveryTimeoutMs } from "./limits.ts";
import type { RemoteApi } from "./remote-apis.ts";

export type AvailabilityParts = {
  readonly aggregation: Aggregation;
  readonly objects: ObjectStore;
  readonly world: Pick<ApiserverWorld, "clock">;
};

export type Availability = {
  readonly isAvailable: boolean;
  readonly reason: string;
  readonly message: string;
  /** The server's APIResourceList, if it returned one. */
  readonly resources?: unknown;
};

export async function checkApi(parts: AvailabilityParts, api: RemoteApi): Promise<Availability> {
  const endpoints = endpointsOfApi(parts, api);
  if ("reason" in endpoints) return { isAvailable: false, ...endpoints };
  const first = await askDiscovery(parts, api);
  // The request may have gone to a node that has just been lost. By now that node is avoided.
  return first.isAvailable || endpoints.length < 2 ? first : await askDiscovery(parts, api);
}

async function askDiscovery(parts: AvailabilityParts, api: RemoteApi): Promise<Availability> {
  const failed = (url: string, why: string): Availability => ({
    isAvailable: false,
    reason: "FailedDiscoveryCheck",
    message: `failing or missing response from ${url}: ${why}`,
  });
  const target = `/apis/${api.group}/${api.version}`;
  try {
    return await parts.aggregation.servers.use(api, async ({ origin, host }) => {
      const headers = { accept: "application/json", host };
      // Uses the same identity as upstream's aggregator.
      const repeated = { "x-remote-user": ["system:kube-aggregator"], "x-remote-group": ["system:masters"] };
      const request = { method: "GET", target, headers, repeated, timeoutMs: discoveryTimeoutMs };
      const answer = await origin.request(request);
      const body = await bodyOf(answer, parts.world.clock);
      const url = `https://${host}${target}`;
      if (answer.status < 200 || answer.status >= 300) return failed(url, `bad status from ${url}: ${answer.status}`);
      const parsed = parseJson(body);
      const resources = parsed.ok ? { resources: parsed.value } : {};
      return { isAvailable: true, reason: "Passed", message: "all checks passed", ...resources };
    });
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return failed(
      `https://${api.service.name}.${api.service.namespace}.svc:${api.service.port}${target}`,
      messageOf(error),
    );
  }
}

/** The ready endpoints of an APIService (none for an ExternalName), or why it cannot be reached. */
export function endpointsOfApi(
  { objects }: AvailabilityParts,
  { service: { namespace, name, port } }: Pick<RemoteApi, "service">,
): readonly ServiceEndpoint[] | Pick<Availability, "reason" | "message"> {
  const place = `service/${name} in ${JSON.stringify(namespace)}`;
  const service = objects.cached(`/registry/services/specs/${namespace}/${name}`)?.object;
  if (service === undefined) return { reason: "ServiceNotFound", message: `${place} is not present` };
  const spec = childAt(service, "spec");
  if (stringAt(spec, "type") === "ExternalName") return [];
  const found = objectsAt(spec, "ports").find((one) => numberAt(one, "port") === port);
  if (found === undefined) return { reason: "ServicePortError", message: `${place} is not listening on port ${port}` };
  const portName = stringAt(found, "name");
  const ready = endpointsOf(objects, service, portName);
  if (ready.length > 0) return ready;
  const message = `endpoints for ${place} have no addresses with port name ${JSON.stringify(portName)}`;
  return { reason: "MissingEndpoints", message };
}

async function bodyOf(answer: HttpClientResponse, clock: Clock): Promise<string> {
  const body = await readResponseBody(answer, clock, { bytesMax: discoveryBytesMax, leftMs: discoveryTimeoutMs });
  if (body === "late") throw new AppError("net.disconnected", "timed out reading the response");
  if (body === "too long")
    throw new AppError("net.disconnected", `the discovery response exceeds ${discoveryBytesMax} bytes`);
  return text(body);
}

/** Updates the condition if it changed. Several API servers may do this concurrently. */
export async function writeAvailability(
  { objects, world }: AvailabilityParts,
  { name, uid }: RemoteApi,
  { isAvailable, reason, message }: Availability,
): Promise<void> {
  const gone = (): ReturnType<typeof internalError> =>
    internalError("the APIService was deleted or keeps being modified");
  const key = `/registry/apiregistration.k8s.io/apiservices/${name}`;
  await objects.modify(
    key,
    { cause: systemCause, dryRun: false, missing: gone, exhausted: gone },
    ({ object }): Modification => {
      if (object.metadata.uid !== uid) return { kind: "keep" };
      const status = childAt(object, "status");
      const conditions = objectsAt(status, "conditions");
      const before = conditions.find((condition) => stringAt(condition, "type") === "Available");
      const holds = isAvailable ? "True" : "False";
      const since = stringAt(before, "status") === holds ? stringAt(before, "lastTransitionTime") : "";
      const condition = {
        type: "Available",
        status: holds,
        lastTransitionTime: since || formatTime(world.clock.wallMs()),
        reason,
        message,
      };
      if (before !== undefined && jsonEqual(before, condition)) return { kind: "keep" };
      const others = conditions.filter((one) => one !== before);
      return {
        kind: "write",
        object: withField(object, "status", { ...status, conditions: [...others, condition] }),
      };
    },
  );
}
