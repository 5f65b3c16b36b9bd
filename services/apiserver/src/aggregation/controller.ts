// Checks the availability of remote APIServices, periodically and soon after an APIService, its Service or its
// endpoints change. Each is checked independently, so that a hanging server does not delay the others.
import { AppError, messageOf } from "@keelson/base";
import type { Scope } from "@keelson/ports";
import type { ApiserverWorld } from "../world.ts";
import type { Aggregation } from "./aggregation.ts";
import {
  type Availability,
  type AvailabilityParts,
  checkApi,
  endpointsOfApi,
  writeAvailability,
} from "./availability.ts";
import { availableRecheckMs, unavailableRecheckMs } from "./limits.ts";
import { LocalApis, type LocalApisParts } from "./local-apis.ts";
import type { RemoteApi } from "./remote-apis.ts";

export type AggregationControllerParts = AvailabilityParts &
  LocalApisParts & { readonly aggregation: Aggregation; readonly world: Pick<ApiserverWorld, "clock" | "telemetry"> };

/** Interval for detecting changes. */
const pollIntervalMs = 1_000;

type Known = {
  /** Fingerprint of the checked configuration and endpoints. A change triggers an immediate check. */
  readonly fingerprint: string;
  readonly checkedMs: number;
  readonly isAvailable: boolean;
  /** The server's last discovery response, kept while the server is unavailable. */
  readonly resources: unknown;
};

/** Runs until the scope stops. */
export async function runAggregationController(parts: AggregationControllerParts, scope: Scope): Promise<void> {
  const known = new Map<string, Known>();
  const busy = new Set<string>();
  const local = new LocalApis(parts);
  const { metrics } = parts.world.telemetry;
  const failures = metrics.counter(
    "aggregator_unavailable_apiservice_total",
    "Times that an APIService became unavailable.",
  );
  const unavailable = metrics.gauge("aggregator_unavailable_apiservice", "1 if the APIService is unavailable.");
  const forget = metrics.onCollect(() => {
    unavailable.clear();
    for (const [name, { isAvailable }] of known) unavailable.set(Number(!isAvailable), { name });
  });
  scope.onStop(forget);
  /** Publishes the servers' resources in discovery. */
  const publishDiscovery = (): void => {
    const said = parts.aggregation.apis.all().flatMap((api) => {
      const resources = known.get(api.name)?.resources;
      return resources === undefined ? [] : [[api.name, { api, resources }] as const];
    });
    parts.aggregation.kinds.replace(new Map(said));
  };
  while (!scope.stopped) {
    await attempt(parts, "local APIServices", () => local.keep());
    const apis = parts.aggregation.apis.all();
    for (const name of known.keys()) if (!apis.some((api) => api.name === name)) known.delete(name);
    for (const api of apis) {
      const fingerprint = fingerprintOf(parts, api);
      if (busy.has(api.name) || !isDue(parts, fingerprint, known.get(api.name))) continue;
      busy.add(api.name);
      scope.run(`check ${api.name}`, async () => {
        try {
          const found = await checkApi(parts, api);
          const before = known.get(api.name);
          const now = knownFrom(parts, fingerprint, found, before);
          known.set(api.name, now);
          if (!now.isAvailable && before?.isAvailable !== false) failures.add(1, { name: api.name });
          // Update discovery first: a client that waits for the condition must find the resources there.
          publishDiscovery();
          await attempt(parts, api.name, () => writeAvailability(parts, api, found));
        } finally {
          busy.delete(api.name);
        }
      });
    }
    publishDiscovery();
    await scope.sleep(pollIntervalMs);
  }
}

function isDue({ world }: AggregationControllerParts, fingerprint: string, known: Known | undefined): boolean {
  if (known === undefined || known.fingerprint !== fingerprint) return true;
  const pauseMs = known.isAvailable ? availableRecheckMs : unavailableRecheckMs;
  return world.clock.monoMs() - known.checkedMs >= pauseMs;
}

function knownFrom(
  { world }: AggregationControllerParts,
  fingerprint: string,
  found: Availability,
  before: Known | undefined,
): Known {
  return {
    fingerprint,
    checkedMs: world.clock.monoMs(),
    isAvailable: found.isAvailable,
    resources: found.resources ?? before?.resources,
  };
}

/** A failed write is retried in the next round. */
async function attempt(parts: AggregationControllerParts, what: string, write: () => Promise<void>): Promise<void> {
  try {
    await write();
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    parts.world.telemetry.logger.log("warn", "not written", { what, reason: messageOf(error) });
  }
}

function fingerprintOf(parts: AvailabilityParts, { isAvailable: _isAvailable, ...api }: RemoteApi): string {
  return JSON.stringify([api, endpointsOfApi(parts, api)]);
}
