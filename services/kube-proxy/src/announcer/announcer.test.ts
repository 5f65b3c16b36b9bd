// Runs the announcers of three nodes in virtual time, on a fake network and fake kernels.
import { expect, onTestFinished, test } from "vitest";
import { type EndpointSlice, loadBalancerCondition, objectKey, resources, type Service } from "@keelson/api";
import { AppError, createPrng, utf8 } from "@keelson/base";
import { createInformers } from "@keelson/control";
import { createMemoryApi } from "@keelson/memory-api";
import type { HttpClient, HttpOrigin, NetProbe, Programs } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { Announcer } from "./announcer.ts";
import { rank } from "./election.ts";

const vip = "192.0.2.100";
const names = ["n1", "n2", "n3"];
const [best = "", second = "", third = ""] = rank(vip, names);
const addressOf = (name: string): string => `192.0.2.${name.slice(1)}`;

async function startNodes() {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const client = createMemoryApi(clock);
  const scope = createScope("nodes", { clock, onFailure: (_path, error) => expect.unreachable(String(error)) });
  onTestFinished(async () => void (await Promise.all([scope.stop(), clock.advance(1_000)])));
  const { logger } = silentTelemetry;
  const [cutOff, broken] = [new Set<string>(), new Set<string>()];
  /** Pairs of nodes that cannot reach each other, as `from to`. */
  const separated = new Set<string>();
  const isCut = (from: string, to: string) => cutOff.has(from) || cutOff.has(to) || separated.has(`${from} ${to}`);
  /** Nodes whose proxy neither answers nor runs a program, while their kernel works. */
  const stalled = new Set<string>();
  /** By `node address`: when it expires. */
  const kernels = new Map<string, number>();
  const log: string[] = [];
  const programsOf = (name: string): Programs => ({
    run: async (command, args, options) => {
      while (stalled.has(name) && !scope.stopped) await scope.sleep(100);
      log.push(`${name} ${command} ${args.join(" ")}`);
      const links = [{ ifname: "eth0", addr_info: [{ local: addressOf(name), prefixlen: 24 }] }];
      if (args.includes("-batch") && broken.has(name)) return { code: 1, stdout: "", stderr: "not permitted" };
      const input = options?.input ?? "";
      for (const [, ip, seconds] of input.matchAll(/replace (\S+)\/32 dev eth0 valid_lft (\d+)/g))
        kernels.set(`${name} ${ip}`, clock.monoMs() + Number(seconds) * 1_000);
      for (const [, ip] of input.matchAll(/flush dev eth0 to (\S+)\/32/g)) kernels.delete(`${name} ${ip}`);
      return { code: 0, stdout: command === "busybox" ? "arping\n" : JSON.stringify(links), stderr: "" };
    },
  });
  const announcers = new Map<string, Announcer>();
  const httpOf = (from: string): HttpClient => ({
    origin: (url) => {
      const to = names.find((name) => url === `http://${addressOf(name)}:10256`) ?? "";
      const request: HttpOrigin["request"] = async ({ timeoutMs = 0 }) => {
        if (isCut(from, to) || stalled.has(to)) {
          await scope.sleep(timeoutMs);
          throw new AppError("net.timeout", "no response");
        }
        const bytes = utf8(JSON.stringify(announcers.get(to)?.report));
        const body = (async function* () {
          yield bytes;
        })();
        return { status: 200, headers: {}, body, cancel: () => undefined };
      };
      return { request, close: () => undefined } as unknown as HttpOrigin;
    },
  });
  const netProbeOf = (from: string): NetProbe => ({
    probe: async (address, timeoutMs) => {
      if (names.some((to) => address === `${addressOf(to)}:10256` && !isCut(from, to))) return "accepted";
      await scope.sleep(timeoutMs);
      return "silent";
    },
  });
  const all = createInformers({ client, clock, prng: createPrng("informers"), logger });
  const service = ({ metadata }: EndpointSlice) => [objectKey(metadata.namespace, metadata.name ?? "")];
  const informers = {
    services: all.of(resources.services),
    slices: all.of(resources.endpointslices, { indexes: { service } }),
    nodes: all.of(resources.nodes),
  };
  all.start(scope);
  for (const name of names) {
    const status = {
      addresses: [{ type: "InternalIP", address: addressOf(name) }],
      conditions: [{ type: "Ready", status: "True" }],
    };
    await client.create(resources.nodes, { apiVersion: "v1", kind: "Node", metadata: { name }, status });
    const announcer = new Announcer({
      clock,
      logger,
      informers,
      programs: programsOf(name),
      http: httpOf(name),
      netProbe: netProbeOf(name),
      recorder: { record: ({ reason }) => void log.push(`${name} event ${reason}`) },
      nodeName: name,
      healthAddress: "0.0.0.0:10256",
      guardsInput: true,
      isForwarding: () => true,
    });
    announcers.set(name, announcer);
    scope.run(name, (own) => announcer.run(own));
  }
  const expose = async (ip: string, spec: Service["spec"] = {}, reason = "AddressPool"): Promise<void> => {
    const metadata = { namespace: "default", name: `web-${ip.replaceAll(".", "-")}` };
    await client.create(resources.services, {
      apiVersion: "v1",
      kind: "Service",
      metadata,
      spec: { type: "LoadBalancer", ...spec },
    });
    const status = { loadBalancer: { ingress: [{ ip }] }, conditions: [{ type: loadBalancerCondition, reason }] };
    await client.patch(
      resources.services,
      `default/${metadata.name}`,
      { status },
      { type: "merge", subresource: "status" },
    );
    await clock.advance(2_000);
  };
  const holders = (): string[] =>
    names.filter((name) => !cutOff.has(name) && (kernels.get(`${name} ${vip}`) ?? 0) > clock.monoMs());
  return { clock, client, cutOff, separated, stalled, broken, log, expose, holders };
}

test("one node holds an address, the next takes over from a lost one, and a deletion releases it", async () => {
  const { clock, client, cutOff, log, expose, holders } = await startNodes();
  await expose(vip);
  await clock.advance(60_000);
  expect(holders()).toEqual([best]);
  cutOff.add(best);
  await clock.advance(2_000);
  expect(holders()).toEqual([second]);
  expect(log).toContain(`${second} busybox arping -U -c 1 -w 1 -I eth0 -s ${vip} ${vip}`);
  cutOff.clear();
  await clock.advance(2_000);
  expect(holders()).toEqual([best]);
  await client.delete(resources.services, "default/web-192-0-2-100");
  await clock.advance(1_000);
  expect(holders()).toEqual([]);
  const { length } = log;
  await clock.advance(60_000);
  expect(log).toHaveLength(length);
});

test("a holder that only one node cannot reach keeps the address, until it is lost to all", async () => {
  const { clock, cutOff, separated, expose, holders } = await startNodes();
  await expose(vip);
  separated.add(`${best} ${second}`).add(`${second} ${best}`);
  await clock.advance(30_000);
  expect(holders()).toEqual([best]);
  cutOff.add(best);
  await clock.advance(2_000);
  expect(holders()).toEqual([second]);
});

test("a stalled holder keeps the address for four seconds, and is replaced before it expires", async () => {
  const { clock, stalled, expose, holders } = await startNodes();
  await expose(vip);
  stalled.add(best);
  await clock.advance(4_000);
  expect(holders()).toEqual([best]);
  await clock.advance(2_000);
  expect(holders()).toEqual([best, second].toSorted());
});

test("a stalled candidate does not delay the takeover from a lost holder", async () => {
  const { clock, cutOff, stalled, expose, holders } = await startNodes();
  await expose(vip);
  stalled.add(second);
  cutOff.add(best);
  await clock.advance(2_000);
  expect(holders()).toEqual([third]);
});

test("a node that cannot add the address leaves it to the next, and does not take it back", async () => {
  const { clock, broken, expose, holders } = await startNodes();
  broken.add(best);
  await expose(vip);
  expect(holders()).toEqual([second]);
  broken.clear();
  await clock.advance(30_000);
  expect(holders()).toEqual([second]);
});

test("with local traffic the address is on a node with a ready endpoint", async () => {
  const { clock, client, expose, holders } = await startNodes();
  await expose(vip, { externalTrafficPolicy: "Local" });
  expect(holders()).toEqual([]);
  const name = "web-192-0-2-100";
  await client.create(resources.endpointslices, {
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: { namespace: "default", name, labels: { "kubernetes.io/service-name": name } },
    addressType: "IPv4",
    endpoints: [{ addresses: ["10.244.0.5"], nodeName: third }],
  });
  await clock.advance(1_000);
  expect(holders()).toEqual([third]);
});

test("an address of a node, of another controller or of another subnet is never added", async () => {
  const { log, expose } = await startNodes();
  await expose("192.0.2.1");
  await expose(vip, {}, "NodeAddresses");
  await expose("198.51.100.1");
  expect(log.filter((line) => /batch|event/.test(line))).toEqual([expect.stringContaining("event NotAnnouncing")]);
});

test("addresses spread over the nodes", () => {
  const firsts = Array.from({ length: 120 }, (_, i) => rank(`192.0.2.${100 + i}`, names)[0]);
  for (const name of names) expect(firsts.filter((first) => first === name).length).toBeGreaterThan(25);
});
