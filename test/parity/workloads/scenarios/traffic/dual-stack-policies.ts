// NetworkPolicies in dual-stack clusters: neither family may be a way around a policy.
import type { NetworkPolicySpec } from "@keelson/api";
import type { Scenario } from "../../scenario.ts";
import { clusterIp, dualPod, eitherFirst, families, podIp } from "./support/dual-stack.ts";
import { createService } from "./support/servers.ts";
import { settle } from "./support/settle.ts";

const named = (name: string): object => ({ podSelector: { matchLabels: { name } } });
const block = (cidr: string, ...except: readonly string[]): object => ({ ipBlock: { cidr, except } });

export const scenarios: readonly Scenario[] = (["ingress", "egress"] as const).flatMap((side) =>
  eitherFirst(`network policy ${side}`, async (t) => {
    const start = (name: string, nodeName: string) => dualPod(t, name, { nodeName });
    const [server, near, far] = await Promise.all([
      start("server", "node-1"),
      start("near", "node-1"),
      start("far", "node-2"),
    ]);
    const selector = { name: side === "ingress" ? "server" : "far" };
    const service = await createService(t, "web", { ipFamilyPolicy: "RequireDualStack", selector });
    /** By name: the pod that connects, and where to. */
    const probes = families.flatMap((family) => {
      const between = (name: string, peer: typeof near, port: number): readonly [string, string] =>
        side === "ingress" ? [name, `${podIp(server, family)} ${port}`] : ["server", `${podIp(peer, family)} ${port}`];
      return Object.entries({
        [`near ${family}`]: between("near", near, 80),
        [`far ${family}`]: between("far", far, 80),
        [`far:81 ${family}`]: between("far", far, 81),
        [`far:service ${family}`]: [side === "ingress" ? "far" : "server", `${clusterIp(service, family)} 80`] as const,
      });
    });
    const open = async (): Promise<readonly string[]> => {
      const ran = await Promise.all(probes.map(([, [from, to]]) => t.exec(from, `nc -w 2 ${to} </dev/null`)));
      return probes.filter((_, i) => ran[i]?.code === 0).map(([name]) => name);
    };
    const observe = (name: string, isOpen: RegExp): Promise<void> =>
      settle(
        t,
        name,
        probes.map(([probe]) => probe).filter((probe) => isOpen.test(probe)),
        open,
      );
    const policy = (...rules: readonly object[]): NetworkPolicySpec => ({
      podSelector: { matchLabels: { name: "server" } },
      policyTypes: [side === "ingress" ? "Ingress" : "Egress"],
      [side]: rules,
    });
    const allow = (peers: readonly object[], ports?: readonly object[]): Promise<unknown> => {
      const value = policy({ [side === "ingress" ? "from" : "to"]: peers, ports });
      return t.patch("NetworkPolicy", "policy", [{ op: "replace", path: "/spec", value }]);
    };
    await observe("no policy", /./);
    await t.create({ kind: "NetworkPolicy", metadata: { name: "policy" }, spec: policy() });
    await observe("deny all", /^$/);
    await allow([named("far")]);
    await observe("pod selector", /far/);
    await allow([named("far")], [{ port: "second" }]);
    await observe("named port", /81/);
    await allow([block("0.0.0.0/0")]);
    await observe("all of IPv4", /IPv4/);
    await allow([block("::/0")]);
    await observe("all of IPv6", /IPv6/);
    await allow([block("fd00:10:244::/48", "fd00:10:244:2::/64"), block("10.244.2.0/24")]);
    await observe("a block of each family", /near IPv6|far.* IPv4/);
    await t.delete("NetworkPolicy", "policy");
    await observe("deleted", /./);
  }),
);
