// /healthz, /livez, /readyz with ?verbose, ?exclude and one path per check, worded as upstream words them.
import { utf8 } from "@keelson/base";
import { pathNotFound } from "@keelson/api";
import type { EtcdClient } from "@keelson/etcd-client";
import { healthCheckMetrics } from "@keelson/process";
import type { WatchCache } from "../cache/watch-cache.ts";
import type { Transformer } from "../encryption/transformer.ts";
import { type Answer, answerFailure } from "../request/answer.ts";
import type { RequestContext } from "../request/request-context.ts";
import { isStoreResponding } from "../storage/store-health.ts";
import type { ApiserverWorld } from "../world.ts";

export type HealthParts = {
  readonly bootstrapped: () => boolean;
  readonly cache: WatchCache;
  readonly stopping: () => boolean;
  readonly store: EtcdClient;
  readonly transformer: Transformer | undefined;
  readonly world: Pick<ApiserverWorld, "clock">;
};

type Check = { readonly name: string; readonly run: (parts: HealthParts) => Promise<boolean> };

const checks: readonly Check[] = [
  { name: "ping", run: async () => true },
  { name: "log", run: async () => true },
  { name: "etcd", run: (parts) => isStoreResponding(parts.store, parts.world.clock) },
  { name: "kms-providers", run: async ({ transformer }) => (await transformer?.checkPlugins())?.length === 0 },
  { name: "informer-sync", run: async (parts) => parts.cache.ready },
  { name: "poststarthook/start-apiserver-admission-initializer", run: async () => true },
  { name: "poststarthook/rbac/bootstrap-roles", run: async (parts) => parts.bootstrapped() },
  { name: "poststarthook/scheduling/bootstrap-system-priority-classes", run: async (parts) => parts.bootstrapped() },
  { name: "shutdown", run: async (parts) => !parts.stopping() },
];
const onlyReady: ReadonlySet<string> = new Set(["informer-sync", "shutdown"]);

export function isHealthPath(path: string): boolean {
  return /^\/(healthz|livez|readyz)(\/|$)/.test(path);
}

export async function health(parts: HealthParts, context: RequestContext, path: string): Promise<Answer> {
  const [, endpoint = "", ...rest] = path.split("/");
  const one = rest.join("/");
  // Restarting the server does not repair a KMS plugin, so /livez leaves it out.
  const hasKms = parts.transformer?.usesKms === true && endpoint !== "livez";
  const known = checks.filter(({ name }) =>
    name === "kms-providers" ? hasKms : endpoint === "readyz" || !onlyReady.has(name),
  );
  const excluded = new Set(context.query.get("exclude") ?? []);
  const wanted =
    one === "" ? known.filter((check) => !excluded.has(check.name)) : known.filter((check) => check.name === one);
  if (wanted.length === 0) return answerFailure(pathNotFound());
  const results = await Promise.all(wanted.map(async (check) => ({ name: check.name, ok: await check.run(parts) })));
  const ok = results.every((result) => result.ok);
  if (ok && (one !== "" || !context.query.has("verbose"))) return plain(200, "ok");
  const lines = results.map(({ name, ok: passed }) =>
    passed ? `[+]${name} ok` : `[-]${name} failed: reason withheld`,
  );
  for (const name of excluded) if (known.some((check) => check.name === name)) lines.push(`[+]${name} excluded: ok`);
  return plain(ok ? 200 : 500, `${lines.join("\n")}\n${endpoint} check ${ok ? "passed" : "failed"}\n`);
}

/** `/metrics/slis`: the checks of /readyz. */
export async function healthMetrics(parts: HealthParts): Promise<Answer> {
  const known = checks.filter(({ name }) => name !== "kms-providers" || parts.transformer?.usesKms === true);
  const results = known.map(async ({ name, run }) => ({ name, type: "readyz", ok: await run(parts) }) as const);
  return plain(200, healthCheckMetrics(await Promise.all(results)));
}

function plain(code: number, body: string): Answer {
  return {
    kind: "bytes",
    code,
    contentType: "text/plain; charset=utf-8",
    bytes: utf8(body),
    headers: { "x-content-type-options": "nosniff" },
  };
}
