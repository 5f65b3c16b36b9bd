// kube-proxy's Service semantics, checked with real packets. Every mode runs the same cases.
import type { EndpointSlice, Service } from "@keelson/api";
import { forwardsOf } from "@keelson/netrules";
import { expect, it } from "vitest";
import type { Forwarder } from "../src/forwarder.ts";
import { addresses, type Network, type Place } from "./network.ts";

export type Bench = { readonly network: Network; readonly forwarder: Forwarder };

type Spec = Partial<Service["spec"]>;

export const clusterIp = "10.96.0.10";
const externalIp = "192.0.2.10";
const silent = { timeoutMs: 300 };

/** `by`: what forwards. A userspace proxy can neither preserve the client's address nor drop packets silently. */
export function serviceCases(bench: () => Bench, by: "kernel" | "process" = "kernel"): void {
  const serve = async (spec: Spec, places: readonly Place[], status?: Service["status"]): Promise<void> => {
    const node = { name: "node", zone: undefined };
    bench().forwarder.replace("default/web", forwardsOf(service(spec, status), [sliceOf(places)], node));
    await bench().forwarder.write();
  };
  const ask = (...[from, target, asking]: Parameters<Network["ask"]>): Promise<string> =>
    bench().network.ask(from, target, asking);
  /** Names of those who answered at least once. */
  const whoAnswers = async (from: Place, target: string, times: number): Promise<readonly string[]> => {
    const names = new Set<string>();
    for (let i = 0; i < times; i++) names.add((await ask(from, target)).split(" ")[0] ?? "");
    return [...names].sort();
  };

  it("answers at its cluster address: from pods, from the node, and a pod itself", async () => {
    await serve({}, ["pod1", "pod2", "far"]);
    expect(await whoAnswers("pod1", `${clusterIp}:80`, 40)).toEqual(["far", "pod1", "pod2"]);
    expect(await whoAnswers("node", `${clusterIp}:80`, 40)).toEqual(["far", "pod1", "pod2"]);
    expect(await ask("pod1", `${clusterIp}:80`, { protocol: "UDP" })).toMatch(/saw/);
  });

  it("answers at its node port from outside, not on loopback", async () => {
    await serve({ type: "NodePort" }, ["pod1"]);
    expect(await ask("client", `${addresses.node}:30080`)).toBe("pod1 saw 10.200.1.1");
    expect(await ask("node", "127.0.0.1:30080")).toBe("ECONNREFUSED");
  });

  it("is refused at once without endpoints, and at ports that it does not have", async () => {
    await serve({ type: "NodePort" }, []);
    for (const from of ["pod1", "node"] as const) {
      expect(await ask(from, `${clusterIp}:80`)).toBe("ECONNREFUSED");
      expect(await ask(from, `${clusterIp}:80`, { protocol: "UDP" })).toBe("ECONNREFUSED");
      expect(await ask(from, `${clusterIp}:81`)).toBe("ECONNREFUSED");
    }
    expect(await ask("client", `${addresses.node}:30080`)).toBe("ECONNREFUSED");
  });

  it("answers at its external addresses", async () => {
    await serve({ externalIPs: [externalIp] }, ["far"]);
    expect(await ask("client", `${externalIp}:80`)).toBe(`far saw ${addresses.node}`);
  });

  it.skipIf(by === "process")(
    "keeps the client's address for a host process with a hint for this node, as the ingress is",
    async () => {
      const hinted = (["node", "far"] as const).map((name) => ({
        addresses: [addresses[name]],
        hints: { forNodes: [{ name }] },
      }));
      const slice = { ...sliceOf([]), endpoints: hinted };
      const forwards = forwardsOf(service({ externalIPs: [addresses.node] }), [slice], {
        name: "node",
        zone: undefined,
      });
      bench().forwarder.replace("default/web", forwards);
      await bench().forwarder.write();
      for (let i = 0; i < 10; i++)
        expect(await ask("client", `${addresses.node}:80`)).toBe(`node saw ${addresses.client}`);
    },
  );

  it.skipIf(by === "process")(
    "with a local policy shows the client's address, and leaves clients of other nodes alone",
    async () => {
      const spec = { type: "NodePort", externalTrafficPolicy: "Local", externalIPs: [externalIp] };
      await serve(spec, ["pod1", "far"]);
      for (const target of [`${addresses.node}:30080`, `${externalIp}:80`])
        for (let i = 0; i < 5; i++) expect(await ask("client", target)).toBe(`pod1 saw ${addresses.client}`);
      await serve(spec, ["far"]);
      expect(await ask("client", `${addresses.node}:30080`, silent)).toBe("silence");
      expect(await ask("pod1", `${externalIp}:80`)).toMatch(/^far/);
      expect(await ask("node", `${addresses.node}:30080`)).toMatch(/^far/);
    },
  );

  it.skipIf(by === "process")("with an internal local policy uses this node's endpoints only", async () => {
    await serve({ internalTrafficPolicy: "Local" }, ["pod1", "far"]);
    expect(await whoAnswers("pod2", `${clusterIp}:80`, 10)).toEqual(["pod1"]);
    await serve({ internalTrafficPolicy: "Local" }, ["far"]);
    expect(await ask("pod2", `${clusterIp}:80`, silent)).toBe("silence");
  });

  it.skipIf(by === "process")("lets only the source ranges of its load balancer in", async () => {
    const status = { loadBalancer: { ingress: [{ ip: externalIp }] } };
    await serve({ type: "LoadBalancer" }, ["pod1"], status);
    expect(await ask("client", `${externalIp}:80`)).toMatch(/^pod1/);
    await serve({ type: "LoadBalancer", loadBalancerSourceRanges: ["172.31.0.3/32", "10.0.0.0/8"] }, ["pod1"], status);
    expect(await ask("client", `${externalIp}:80`, silent)).toBe("silence");
    expect(await ask("far", `${externalIp}:80`)).toMatch(/^pod1/);
  });

  it("keeps a client with its endpoint, until that is gone", async () => {
    const spec = { sessionAffinity: "ClientIP", type: "NodePort" };
    await serve(spec, ["pod1", "pod2", "far"]);
    const first = await whoAnswers("client", `${addresses.node}:30080`, 15);
    expect(first).toHaveLength(1);
    const others = (["pod1", "pod2", "far"] as const).filter((place) => place !== first[0]);
    await serve(spec, others);
    const next = await whoAnswers("client", `${addresses.node}:30080`, 15);
    expect(next).toHaveLength(1);
    expect(others).toContain(next[0]);
    await serve(spec, ["pod1", "pod2", "far"]);
    expect(await whoAnswers("client", `${addresses.node}:30080`, 15)).toEqual(next);
    await serve({}, ["pod1", "pod2"]);
    expect(await whoAnswers("node", `${clusterIp}:80`, 30)).toEqual(["pod1", "pod2"]);
  });

  it("is gone when it is deleted", async () => {
    await serve({ type: "NodePort" }, ["pod1"]);
    bench().forwarder.replace("default/web", []);
    await bench().forwarder.write();
    expect(await ask("client", `${addresses.node}:30080`)).toBe("ECONNREFUSED");
  });
}

export function service(spec: Spec, status?: Service["status"]): Service {
  const port = { port: 80, nodePort: 30_080 };
  return {
    metadata: { namespace: "default", name: "web", uid: "1" },
    spec: {
      clusterIP: clusterIp,
      clusterIPs: [clusterIp],
      ports: [
        { name: "http", protocol: "TCP", ...port },
        { name: "quic", protocol: "UDP", ...port },
      ],
      ...spec,
    },
    status,
  };
}

export function sliceOf(places: readonly Place[]): EndpointSlice {
  return {
    metadata: { namespace: "default", name: "web-1", uid: "2", labels: { "kubernetes.io/service-name": "web" } },
    addressType: "IPv4",
    ports: [
      { name: "http", port: 8080, protocol: "TCP" },
      { name: "quic", port: 8080, protocol: "UDP" },
    ],
    endpoints: places.map((place) => ({
      addresses: [addresses[place]],
      conditions: { ready: true },
      nodeName: place === "far" ? "elsewhere" : "node",
    })),
  };
}
