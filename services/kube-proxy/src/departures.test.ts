// Proves that a pod is reported as drained only after the node's rules were written without it, however long that
// takes, and that every wait is bounded. Uses virtual time, and an in-memory API and packet filter.
import { resources, type EndpointSlice, type Service } from "@keelson/api";
import { createPrng } from "@keelson/base";
import { createMemoryApi, type MemoryApi } from "@keelson/memory-api";
import type { Clock, OwnedScope } from "@keelson/ports";
import { createInformers } from "@keelson/control";
import { createScope } from "@keelson/process";
import { createMemoryNft, createVirtualClock, silentTelemetry, type MemoryNft, type VirtualClock } from "@keelson/sim";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { Departures, type Departure } from "./departures.ts";
import { ConntrackCleaner } from "./conntrack-cleaner.ts";
import { departureMaxMs, retryMaxMs } from "./limits.ts";
import { NftFilter } from "./nft-filter.ts";
import { createProxyMetrics } from "./proxy-metrics.ts";
import { RuleLoop } from "./rule-loop.ts";
import { ServiceView } from "./service-view.ts";

type Conditions = NonNullable<EndpointSlice["endpoints"][number]["conditions"]>;

const ready = { ready: true, serving: true, terminating: false };
const ending = { ready: false, serving: true, terminating: true };

const service: Service = {
  metadata: { namespace: "default", name: "web" },
  spec: { clusterIP: "10.96.0.1", ports: [{ port: 80, protocol: "TCP" }] },
};

/** Pods `old` and `new`. */
function slice(old: Conditions): EndpointSlice {
  const endpoints = Object.entries({ old, new: ready }).map(([uid, conditions], index) => ({
    addresses: [`10.0.0.${index + 1}`],
    conditions,
    targetRef: { kind: "Pod", uid },
  }));
  const labels = { "kubernetes.io/service-name": "web" };
  return {
    metadata: { namespace: "default", name: "web-1", labels },
    addressType: "IPv4",
    ports: [{ port: 8080, protocol: "TCP" }],
    endpoints,
  };
}

describe("a pod that is about to end", () => {
  let clock: VirtualClock;
  let api: MemoryApi;
  let nft: MemoryNft;
  let scope: OwnedScope;
  let departures: Departures;
  let others: Promise<boolean>;
  let answers: Departure[];

  beforeEach(async () => {
    clock = createVirtualClock(async () => {
      for (let i = 0; i < 5; i++) await new Promise<void>((resolve) => setImmediate(resolve));
    });
    api = createMemoryApi(clock);
    nft = createMemoryNft();
    others = Promise.resolve(true);
    answers = [];
    ({ scope, departures } = start(clock, api, nft, () => others));
    await api.create(resources.services, service);
    await api.create(resources.endpointslices, slice(ready));
    await clock.advance(100);
  });
  afterEach(() => scope.stop());

  const ask = async (uid: string): Promise<void> => {
    void departures.fromEverywhere(uid).then((answer) => answers.push(answer));
    await clock.advance(50);
  };
  const endpoints = (): readonly string[] =>
    [...(nft.tables.get("ip keelson-proxy")?.containers ?? [])].flatMap(([name, { elements }]) =>
      name.startsWith("endpoint-") ? [...elements.values()] : [],
    );

  it("may go when the rules are written that do not lead to it", async () => {
    await ask("old");
    nft.failure = "busy";
    await api.update(resources.endpointslices, slice(ending));
    await clock.advance(50);
    expect([answers, endpoints()]).toEqual([[], ["10.0.0.1 . 8080", "10.0.0.2 . 8080"]]);
    nft.failure = undefined;
    await clock.advance(1_000);
    expect([answers, endpoints()]).toEqual([["closed"], ["10.0.0.2 . 8080"]]);
  });

  it("waits for the other nodes too", async () => {
    const { promise, resolve } = Promise.withResolvers<boolean>();
    others = promise;
    await api.update(resources.endpointslices, slice(ending));
    await ask("old");
    expect(answers).toEqual([]);
    resolve(true);
    await clock.advance(1);
    expect(answers).toEqual(["closed"]);
  });

  it("may go at once when no service leads to it", async () => {
    await ask("stranger");
    expect(answers).toEqual(["unused"]);
  });

  it("is not held for ever by rules that cannot be written", async () => {
    nft.failure = "broken";
    await api.update(resources.endpointslices, slice(ending));
    await ask("old");
    await clock.advance(departureMaxMs);
    expect(answers).toEqual(["too late"]);
    nft.failure = undefined;
    await clock.advance(retryMaxMs);
    expect(endpoints()).toEqual(["10.0.0.2 . 8080"]);
  });
});

function start(
  clock: Clock,
  api: MemoryApi,
  programs: MemoryNft,
  askOthers: () => Promise<boolean>,
): { readonly scope: OwnedScope; readonly departures: Departures } {
  const { logger, metrics } = silentTelemetry;
  const scope = createScope("proxy", {
    clock,
    onFailure: (_path, error) => {
      throw error;
    },
  });
  const informers = createInformers({ client: api, clock, prng: createPrng("proxy"), logger });
  const wake = (): void => rules.wake();
  const view = new ServiceView(informers, "node", wake, { reservedPorts: [], onReserved: () => undefined });
  const departures = new Departures({ clock, scope, view, wake, askOthers });
  const rules: RuleLoop = new RuleLoop({
    clock,
    logger,
    metrics: createProxyMetrics(metrics),
    view,
    forwarder: new NftFilter(programs, { clusterCidrs: [], masqueradeAll: false }),
    flows: new ConntrackCleaner(programs, logger),
    departures,
    checkPeriodMs: 60_000,
    nodePortAddresses: undefined,
    onChanges: () => undefined,
  });
  informers.start(scope);
  scope.run("rules", (own) => rules.run(own));
  return { scope, departures };
}
