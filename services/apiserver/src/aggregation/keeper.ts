// Looks after the APIServices of other servers: each is checked by itself, soon after it or its Service changed and regularly, so
// that one that hangs delays none of the others.
import { AppError, messageOf } from "@keelson/base";
import type { Scope } from "@keelson/ports";
import { availableRecheckMs, unavailableRecheckMs } from "./limits.ts";
import type { ApiServer } from "../server.ts";
import { type Availability, checkApi, writeAvailability } from "./availability.ts";
import { LocalApis } from "./local-apis.ts";
import type { RemoteApi } from "./remote-apis.ts";

/** How soon a change is noticed. */
const lookEveryMs = 1_000;

type Known = {
  /** Of what was checked: another one is checked at once. */
  readonly text: string;
  readonly checkedMs: number;
  readonly isAvailable: boolean;
  /** What the server said last, also while it is away. */
  readonly resources: unknown;
};

/** Runs until the scope stops. */
export async function keepAggregation(server: ApiServer, scope: Scope): Promise<void> {
  const known = new Map<string, Known>();
  const busy = new Set<string>();
  const local = new LocalApis(server);
  /** Discovery names what the servers said. */
  const tell = (): void => {
    const said = server.aggregation.apis.all().flatMap((api) => {
      const resources = known.get(api.name)?.resources;
      return resources === undefined ? [] : [[api.name, { api, resources }] as const];
    });
    server.aggregation.kinds.replace(new Map(said));
  };
  while (!scope.stopped) {
    await attempt(server, "local APIServices", () => local.keep());
    const apis = server.aggregation.apis.all();
    for (const name of known.keys()) if (!apis.some((api) => api.name === name)) known.delete(name);
    for (const api of apis) {
      if (busy.has(api.name) || !isDue(server, api, known.get(api.name))) continue;
      busy.add(api.name);
      scope.run(`check ${api.name}`, async () => {
        try {
          const found = await checkApi(server, api);
          known.set(api.name, knownFrom(server, api, found, known.get(api.name)));
          // Who waits for the condition is to find the resources in discovery.
          tell();
          await attempt(server, api.name, () => writeAvailability(server, api, found));
        } finally {
          busy.delete(api.name);
        }
      });
    }
    tell();
    await scope.sleep(lookEveryMs);
  }
}

function isDue({ world }: ApiServer, api: RemoteApi, known: Known | undefined): boolean {
  if (known === undefined || known.text !== textOf(api)) return true;
  const pauseMs = known.isAvailable ? availableRecheckMs : unavailableRecheckMs;
  return world.clock.monoMs() - known.checkedMs >= pauseMs;
}

function knownFrom({ world }: ApiServer, api: RemoteApi, found: Availability, before: Known | undefined): Known {
  return {
    text: textOf(api),
    checkedMs: world.clock.monoMs(),
    isAvailable: found.isAvailable,
    resources: found.resources ?? before?.resources,
  };
}

/** What the store does not take now is written the next time. */
async function attempt(server: ApiServer, what: string, write: () => Promise<void>): Promise<void> {
  try {
    await write();
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    server.world.telemetry.logger.log("warn", "not written", { what, reason: messageOf(error) });
  }
}

function textOf({ isAvailable: _isAvailable, ...api }: RemoteApi): string {
  return JSON.stringify(api);
}
