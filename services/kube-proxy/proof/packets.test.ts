// Proves with real packets that each proxy mode implements kube-proxy's Service semantics, and that traffic continues
// when the proxy restarts or its rules are removed.
import { createNodePrograms } from "@keelson/adapters";
import { forwardsOf } from "@keelson/netrules";
import { silentTelemetry } from "@keelson/sim";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { guardInput } from "../src/announcer/input-guard.ts";
import { ConntrackCleaner } from "../src/conntrack-cleaner.ts";
import type { Forwarder } from "../src/forwarder.ts";
import { IptablesFilter, removeIptables } from "../src/iptables-filter.ts";
import { NftFilter, removeRules } from "../src/nft-filter.ts";
import { addresses, Network, obstacle, type Place } from "./network.ts";
import { RemoteForwarder } from "./remote-forwarder.ts";
import { clusterIp, service, serviceCases, sliceOf } from "./service-cases.ts";

const reason = obstacle();
const options = { clusterCidrs: ["10.200.0.0/16"], masqueradeAll: false };

describe.skipIf(reason !== undefined)(`a service on nftables${reason === undefined ? "" : ` (${reason})`}`, () => {
  let network: Network;
  let forwarder: Forwarder;

  beforeAll(async () => {
    network = await Network.build("nft", createNodePrograms());
    forwarder = start();
  });
  afterAll(() => network.remove());

  const start = (): Forwarder => {
    const filter = new NftFilter(network.programs("node"), options);
    filter.begin(undefined);
    return filter;
  };
  const serve = async (by: Forwarder, spec: Parameters<typeof service>[0], places: readonly Place[]): Promise<void> => {
    by.replace("default/web", forwardsOf(service(spec), [sliceOf(places)], { name: "node", zone: undefined }));
    await by.write();
  };
  const nft = (...args: readonly string[]): Promise<unknown> => network.programs("node").run("nft", args);

  serviceCases(() => ({ network, forwarder }));

  it("answers without a gap while a proxy starts again, and keeps clients where they are", async () => {
    const spec = { sessionAffinity: "ClientIP" };
    await serve(forwarder, spec, ["pod1", "pod2", "far"]);
    const first = await network.ask("pod2", `${clusterIp}:80`);
    const answers = new Set<string>();
    let isOver = false;
    const asking = (async () => {
      while (!isOver) answers.add(await network.ask("pod2", `${clusterIp}:80`));
    })();
    for (let restart = 0; restart < 4; restart++) await serve((forwarder = start()), spec, ["pod1", "pod2", "far"]);
    isOver = true;
    await asking;
    expect([...answers]).toEqual([first]);
  });

  it("comes back when somebody removes rules", async () => {
    await serve(forwarder, {}, ["pod1"]);
    expect(await forwarder.check()).toBe(true);
    for (const damage of [
      ["flush", "ruleset"],
      ["delete", "table", "ip", "keelson-proxy"],
      ["flush", "chain", "ip", "keelson-proxy", "find-service"],
      ["delete", "element", "ip", "keelson-proxy", "services", `{ ${clusterIp} . 6 . 80 }`],
    ]) {
      await nft(...damage);
      expect(await forwarder.check(), damage.join(" ")).toBe(false);
      await forwarder.write();
      expect(await forwarder.check(), damage.join(" ")).toBe(true);
      expect(await network.ask("pod2", `${clusterIp}:80`)).toMatch(/^pod1/);
    }
  });

  it("lets the node call a load balancer address that it holds, where its own sockets stay closed", async () => {
    const [node, held] = [network.programs("node"), "172.31.0.100"];
    const call = async (loadBalancerSourceRanges: readonly string[], timeoutMs = 3_000): Promise<string> => {
      const balanced = service(
        { type: "LoadBalancer", loadBalancerSourceRanges },
        { loadBalancer: { ingress: [{ ip: held }] } },
      );
      const self = { name: "node", zone: undefined, addresses: [addresses.node] };
      forwarder.replace("default/web", forwardsOf(balanced, [sliceOf(["pod1"])], self));
      await forwarder.write();
      return network.ask("node", `${held}:80`, { timeoutMs });
    };
    await node.run("ip", ["address", "add", `${held}/32`, "dev", "outside"]);
    await network.listen("node", held, 2222);
    expect(await network.ask("client", `${held}:2222`)).toMatch(/^node/);
    await guardInput(node, [held]);
    // More than the kernel's burst of ICMP errors.
    const attempts = Array.from({ length: 20 }, () => network.ask("client", `${held}:2222`));
    expect(new Set(await Promise.all(attempts))).toEqual(new Set(["ECONNREFUSED"]));
    expect(await call([])).toMatch(/^pod1/);
    expect(await call([`${addresses.node}/32`])).toMatch(/^pod1/);
    expect(await call([`${addresses.client}/32`], 200)).not.toMatch(/^pod1/);
    await guardInput(node, []);
    await node.run("ip", ["address", "delete", `${held}/32`, "dev", "outside"]);
  });

  it("moves UDP clients that never pause to the endpoints that are there", async () => {
    const flows = new ConntrackCleaner(network.programs("node"), silentTelemetry.logger);
    const answer = async (place: Place): Promise<string> => {
      const forwards = forwardsOf(service({}), [sliceOf([place])], { name: "node", zone: undefined });
      flows.note(new Map([["default/web", forwards]]));
      forwarder.replace("default/web", forwards);
      await forwarder.write();
      await flows.clean();
      return network.ask("pod2", `${clusterIp}:80`, { protocol: "UDP", fromPort: 40_000 });
    };
    expect(await answer("pod1")).toMatch(/^pod1/);
    expect(await answer("far")).toMatch(/^far/);
  });

  it("leads a client that nobody answered to another endpoint, without a new try of its own", async () => {
    const [node, pod] = [network.programs("node"), network.programs("pod1")];
    const flows = new ConntrackCleaner(node, silentTelemetry.logger);
    const lead = async (place: Place): Promise<void> => {
      const forwards = forwardsOf(service({}), [sliceOf([place])], { name: "node", zone: undefined });
      flows.note(new Map([["default/web", forwards]]));
      forwarder.replace("default/web", forwards);
      await forwarder.write();
      await flows.clean();
    };
    const attempts = ["-L", "-p", "tcp", "--state", "SYN_SENT", "--reply-src", addresses.pod1];
    await pod.run("nft", ["-f", "-"], {
      input: "table ip deaf { chain in { type filter hook input priority 0; drop; }; }",
    });
    await lead("pod1");
    let isOver = false;
    const answer = network.ask("pod2", `${clusterIp}:80`, { timeoutMs: 20_000 }).finally(() => (isOver = true));
    while (!isOver && (await node.run("conntrack", attempts)).stdout === "") continue;
    await lead("far");
    expect(await answer).toMatch(/^far/);
    await pod.run("nft", ["delete", "table", "ip", "deaf"]);
  });

  it("leaves nothing after a clean-up", async () => {
    await removeRules(network.programs("node"));
    expect(await network.programs("node").run("nft", ["list", "tables"])).toMatchObject({ stdout: "" });
    expect(await network.ask("client", `${addresses.node}:30080`)).toBe("ECONNREFUSED");
  });
});

describe.skipIf(reason !== undefined)(`a service on iptables${reason === undefined ? "" : ` (${reason})`}`, () => {
  let network: Network;
  let forwarder: Forwarder;

  beforeAll(async () => {
    network = await Network.build("ipt", createNodePrograms());
    forwarder = new IptablesFilter(network.programs("node"), options);
    forwarder.begin(undefined);
  });
  afterAll(() => network.remove());

  serviceCases(() => ({ network, forwarder }));

  it("comes back when somebody removes rules, and leaves nothing after a clean-up", async () => {
    const programs = network.programs("node");
    forwarder.replace("default/web", forwardsOf(service({}), [sliceOf(["pod1"])], { name: "node", zone: undefined }));
    await forwarder.write();
    expect(await forwarder.check()).toBe(true);
    await programs.run("iptables", ["-t", "nat", "-F", "PREROUTING"]);
    expect(await forwarder.check()).toBe(false);
    await forwarder.write();
    expect(await network.ask("pod2", `${clusterIp}:80`)).toMatch(/^pod1/);
    await removeIptables(programs);
    expect((await programs.run("iptables-save", [])).stdout).not.toMatch(/KEELSON/);
  });

  it("leaves the agent's chain for pod traffic alone, although it has the same prefix", async () => {
    const programs = network.programs("node");
    const agents = [
      "-N KEELSON-POD-FORWARD",
      "-A FORWARD -j KEELSON-POD-FORWARD",
      "-A KEELSON-POD-FORWARD -s 10.200.0.0/16 -j ACCEPT",
    ];
    for (const rule of agents) await programs.run("iptables", rule.split(" "));
    forwarder.begin(undefined); // the last test has removed its rules
    forwarder.replace("default/web", forwardsOf(service({}), [sliceOf(["far"])], { name: "node", zone: undefined }));
    await forwarder.write();
    expect(await forwarder.check()).toBe(true);
    await removeIptables(programs);
    const { stdout } = await programs.run("iptables", ["-S"]);
    expect(stdout.split("\n").filter((line) => line.includes("KEELSON"))).toEqual(agents);
  });
});

describe.skipIf(reason !== undefined)(`a service in user space${reason === undefined ? "" : ` (${reason})`}`, () => {
  let network: Network;
  let forwarder: RemoteForwarder;

  beforeAll(async () => {
    network = await Network.build("usr", createNodePrograms());
    forwarder = new RemoteForwarder(network.path("node"));
    forwarder.begin(undefined);
  });
  afterAll(() => {
    forwarder.stop();
    network.remove();
  });

  serviceCases(() => ({ network, forwarder }), "process");

  it("keeps a node port for its policy's endpoints, and an address for its clients", async () => {
    const serve = async (
      spec: Parameters<typeof service>[0],
      status?: Parameters<typeof service>[1],
    ): Promise<void> => {
      const forwards = forwardsOf(service(spec, status), [sliceOf(["far"])], { name: "node", zone: undefined });
      forwarder.replace("default/web", forwards);
      await forwarder.write();
    };
    await serve({ type: "NodePort", externalTrafficPolicy: "Local" });
    expect(await network.ask("client", `${addresses.node}:30080`)).toBe("ECONNREFUSED");
    expect(await network.ask("pod1", `${clusterIp}:80`)).toMatch(/^far/);
    const status = { loadBalancer: { ingress: [{ ip: "192.0.2.10" }] } };
    await serve({ type: "LoadBalancer", loadBalancerSourceRanges: ["172.31.0.3/32"] }, status);
    expect(await network.ask("far", "192.0.2.10:80")).toMatch(/^far/);
    expect(await network.ask("client", "192.0.2.10:80")).not.toMatch(/saw/);
  });
});
