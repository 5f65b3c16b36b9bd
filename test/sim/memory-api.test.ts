// Tests that the in-memory API server behaves like the real one: the same random sequence of calls gives the same
// results and leaves the same objects.
import { expect, test } from "vitest";
import { type ObjectLike, resources, type ResourceType } from "@keelson/api";
import { createPrng, type Prng } from "@keelson/base";
import { type ApiClient, type ApiOutcome, createApiClient } from "@keelson/control";
import { createMemoryApi } from "@keelson/memory-api";
import { createVirtualClock } from "@keelson/sim";
import { createTestServer } from "../../services/apiserver/src/testing/test-server.ts";
import { httpTo } from "./http-to-server.ts";

const callsPerSeed = 60;

test.each([1, 2, 3, 4, 5, 6, 7, 8])("calls of seed %i end alike on both", async (seed) => {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const server = await createTestServer(clock);
  const real = createApiClient({
    http: httpTo(() => server, clock),
    clock,
    config: {
      servers: ["https://api"],
      ca: undefined,
      certificate: undefined,
      key: undefined,
      token: undefined,
      namespace: undefined,
    },
    userAgent: "test",
  });
  const memory = createMemoryApi(clock);
  await real.create(resources.serviceaccounts, { metadata: { name: "default", namespace: "default" } });
  const prng = createPrng(`memory-api-${seed}`);
  const calls = Array.from({ length: callsPerSeed }, () => drawCall(prng));
  const log = async (api: ApiClient): Promise<readonly object[]> => {
    const ends: object[] = [];
    for (const { name, run } of calls) ends.push({ call: name, ...(await run(api)) });
    return ends;
  };
  expect(await log(memory)).toEqual(await log(real));
});

type Call = { readonly name: string; run(api: ApiClient): Promise<object> };

const kinds: readonly ResourceType[] = [resources.configmaps, resources.deployments, resources.pods];
const names = ["a", "b", "c"];

function drawCall(prng: Prng): Call {
  const type = prng.pick(kinds);
  const name = prng.pick(names);
  const key = `default/${name}`;
  const verb = prng.pick(["create", "create", "label", "respecify", "finalize", "release", "status", "delete", "get"]);
  const stale = prng.chance(0.2);
  const propagation = prng.pick([undefined, "Foreground", "Orphan", "Background"] as const);
  const run = async (api: ApiClient): Promise<ApiOutcome<unknown>> => {
    if (verb === "create") return await api.create(type, objectOf(type, name));
    if (verb === "get") return await api.get(type, key);
    const resourceVersion = stale ? "1" : undefined;
    if (verb === "delete") {
      const gone = await api.delete(type, key, { resourceVersion, propagation, gracePeriodSeconds: 0 });
      // Some kinds answer with what was there, others that it is gone.
      return gone.ok ? await api.get(type, key) : gone;
    }
    const metadata = { ...(stale ? { resourceVersion } : {}) };
    const patch = {
      label: { metadata: { ...metadata, labels: { at: "x" } } },
      finalize: { metadata: { ...metadata, finalizers: ["example.com/wait"] } },
      release: { metadata: { ...metadata, finalizers: null } },
      respecify: { metadata, ...(type === resources.deployments ? { spec: { replicas: 7 } } : {}) },
      status: { metadata, status: { observedGeneration: 1 } },
    }[verb as "label"];
    const subresource = verb === "status" && type !== resources.configmaps ? "status" : undefined;
    return await api.patch(type, key, patch, { type: "merge", subresource });
  };
  return {
    name: `${verb} ${type.resource} ${name}${stale ? " (stale)" : ""}`,
    run: async (api) => seen(await run(api)),
  };
}

/** What callers go by: codes, and the parts of metadata that steer loops. */
function seen(outcome: ApiOutcome<unknown>): object {
  if (!outcome.ok) return { refused: outcome.status.code, reason: outcome.status.reason };
  const { metadata } = outcome.object as ObjectLike;
  return {
    name: metadata?.name,
    labels: metadata?.labels ?? {},
    generation: metadata?.generation,
    finalizers: metadata?.finalizers ?? [],
    isLeaving: metadata?.deletionTimestamp !== undefined,
  };
}

function objectOf(type: ResourceType, name: string): ObjectLike {
  const metadata = { name, namespace: "default" };
  const containers = [{ name: "main", image: "web:1" }];
  if (type === resources.configmaps) return { metadata, data: { a: "1" } } as ObjectLike;
  if (type === resources.pods) return { metadata, spec: { containers } } as ObjectLike;
  const labels = { app: name };
  return {
    metadata,
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } },
  } as ObjectLike;
}
