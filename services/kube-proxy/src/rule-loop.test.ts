// Proves that neither a check of the rules nor a conntrack cleanup delays a change, and that damage is repaired however
// often the rules change.
import { resources } from "@keelson/api";
import { createPrng } from "@keelson/base";
import { createInformers } from "@keelson/control";
import { createMemoryApi } from "@keelson/memory-api";
import { createScope } from "@keelson/process";
import { createMemoryNft, createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, it, onTestFinished } from "vitest";
import { ConntrackCleaner } from "./conntrack-cleaner.ts";
import { discardedChecksMax } from "./limits.ts";
import { NftFilter } from "./nft-filter.ts";
import { createProxyMetrics } from "./proxy-metrics.ts";
import { RuleLoop } from "./rule-loop.ts";
import { ServiceView } from "./service-view.ts";

const checkPeriodMs = 30_000;
const listingMs = 2_000;
/** Both address families are listed. */
const cycleMs = checkPeriodMs + 2 * listingMs + 100;

it("writes a change during a check at once, and does not take it for damage", async () => {
  const { clock, kernel, warnings, addService } = await start();
  await clock.advance(checkPeriodMs + 500);
  expect(kernel.listings).toBe(1);
  const address = await addService();
  await clock.advance(50);
  expect(kernel.transactions.at(-1)).toContain(address);
  const written = kernel.transactions.length;
  await clock.advance(2 * cycleMs);
  expect(warnings).toEqual([]);
  expect(kernel.transactions).toHaveLength(written);
});

it("does not postpone a check because of an earlier change", async () => {
  const { clock, kernel, warnings, addService } = await start();
  kernel.isDamaged = true;
  await clock.advance(20_000);
  await addService();
  await clock.advance(cycleMs - 20_000);
  expect(warnings).toEqual(["the proxy rules were changed externally; rewriting them"]);
  expect(kernel.isDamaged).toBe(false);
});

it("repairs damage although a change arrives during every check", async () => {
  const { clock, kernel, addService } = await start();
  kernel.isDamaged = true;
  for (let ms = 0; ms < (discardedChecksMax + 1) * cycleMs; ms += 1_000) {
    await addService();
    await clock.advance(1_000);
  }
  expect(kernel.isDamaged).toBe(false);
});

it("writes a change while conntrack entries of the one before are being deleted", async () => {
  const { clock, kernel, addService } = await start();
  await addService("UDP");
  await clock.advance(50);
  expect(kernel.cleanups).toBe(1);
  const address = await addService("UDP");
  await clock.advance(50);
  expect(kernel.transactions.at(-1)).toContain(address);
  expect(kernel.cleanups).toBe(1);
  await clock.advance(listingMs);
  expect(kernel.cleanups).toBe(2);
});

it("moves the node ports when its Node's address changes", async () => {
  const { api, clock, kernel } = await start("primary");
  const status = (address: string) => ({ addresses: [{ type: "InternalIP", address }] });
  await api.create(resources.nodes, { metadata: { name: "node" }, status: status("192.0.2.1") });
  await clock.advance(100);
  expect(kernel.transactions.at(-1)).toContain("192.0.2.1");
  await api.patch(resources.nodes, "node", { status: status("192.0.2.2") }, { type: "merge", subresource: "status" });
  await clock.advance(100);
  expect(kernel.transactions.at(-1)).toContain("192.0.2.2");
  expect(kernel.transactions.at(-1)).not.toContain("192.0.2.1");
});

async function start(nodePortAddresses?: "primary") {
  const clock = createVirtualClock(async () => {
    for (let i = 0; i < 5; i++) await new Promise<void>((resolve) => setImmediate(resolve));
  });
  const api = createMemoryApi(clock);
  const scope = createScope("proxy", { clock, onFailure: (_path, error) => expect.unreachable(String(error)) });
  onTestFinished(() => scope.stop());
  const nft = createMemoryNft();
  const kernel = { isDamaged: false, listings: 0, cleanups: 0, transactions: [] as string[] };
  const run: typeof nft.run = async (command, args, options) => {
    const result = await nft.run(command, args, options);
    if (options?.input !== undefined) kernel.transactions.push(options.input);
    if (options?.input?.includes("delete table ip ") === true) kernel.isDamaged = false;
    if (!args.includes("list")) return result;
    kernel.listings++;
    await scope.sleep(listingMs);
    return kernel.isDamaged ? { ...result, stdout: "" } : result;
  };
  const conntrack = async () => {
    kernel.cleanups++;
    await scope.sleep(listingMs);
    return { code: 0, stdout: "", stderr: "" };
  };
  const warnings: string[] = [];
  const { logger, metrics } = silentTelemetry;
  const informers = createInformers({ client: api, clock, prng: createPrng("proxy"), logger });
  const view = new ServiceView(informers, "node", () => rules.wake(), {
    reservedPorts: [],
    onReserved: () => undefined,
  });
  const rules: RuleLoop = new RuleLoop({
    clock,
    logger: { ...logger, log: (level, text) => void (level === "warn" && warnings.push(text)) },
    metrics: createProxyMetrics(metrics),
    view,
    forwarder: new NftFilter({ run }, { clusterCidrs: [], masqueradeAll: false }),
    flows: new ConntrackCleaner({ run: conntrack }, logger),
    departures: { beforeWrite: () => () => undefined },
    checkPeriodMs,
    nodePortAddresses,
    onChanges: () => undefined,
  });
  let services = 0;
  const addService = async (protocol = "TCP") => {
    const clusterIP = `10.96.1.${++services}`;
    await api.create(resources.services, {
      metadata: { name: `web-${services}`, namespace: "default" },
      spec: { clusterIP, clusterIPs: [clusterIP], ports: [{ port: 80, protocol }] },
    });
    return clusterIP;
  };
  await addService();
  informers.start(scope);
  scope.run("rules", (own) => rules.run(own));
  await clock.advance(50);
  return { api, clock, kernel, warnings, addService };
}
