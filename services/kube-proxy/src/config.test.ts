// Proves: flags become a configuration, and all problems are reported together.
import { describe, expect, it } from "vitest";
import { parseProxyConfig } from "./config.ts";

const noFile = (path: string): unknown => {
  throw new Error(`no file ${path}`);
};

describe("proxy flags", () => {
  it("are read", () => {
    const parsed = parseProxyConfig(
      ["--kubeconfig=/k", "--hostname-override=Node-1", "--cluster-cidr=10.244.0.0/16,fd00::/48"],
      {},
      noFile,
    );
    expect(parsed).toMatchObject({
      ok: true,
      config: { kubeconfigFile: "/k", nodeName: "node-1", clusterCidrs: ["10.244.0.0/16", "fd00::/48"] },
    });
  });

  it("are all checked at once", () => {
    const parsed = parseProxyConfig(["--cluster-cidr=10.244.0.0", "more"], {}, noFile);
    expect(parsed).toMatchObject({ ok: false });
    expect(parsed.ok === false && parsed.problems).toHaveLength(3);
  });

  it("may come from upstream's configuration file, and win over it", () => {
    const file = {
      apiVersion: "kubeproxy.config.k8s.io/v1alpha1",
      kind: "KubeProxyConfiguration",
      clientConnection: { kubeconfig: "/from-file", qps: 5 },
      clusterCIDR: "10.244.0.0/16",
      mode: "nftables",
      iptables: { masqueradeAll: true, syncPeriod: "10s" },
      nftables: { masqueradeAll: false, syncPeriod: "" },
      nodePortAddresses: null,
    };
    expect(parseProxyConfig(["--config", "/f"], {}, () => file)).toMatchObject({
      ok: true,
      config: { kubeconfigFile: "/from-file", mode: "nftables", masqueradeAll: true, checkPeriodMs: 10_000 },
      warnings: ["settings without effect here: clientConnection.qps"],
    });
    expect(parseProxyConfig(["--config=/f", "--kubeconfig=/k"], {}, noFile)).toEqual({
      ok: false,
      problems: ["cannot use --config /f: no file /f"],
    });
  });

  it("need no cluster for a clean-up", () => {
    expect(parseProxyConfig(["--cleanup"], {}, noFile)).toMatchObject({ ok: true, config: { isCleanup: true } });
  });
});

it("--reset-connections-after is 0 or leaves time for a verdict", () => {
  const isValid = (value: string): boolean =>
    parseProxyConfig(["--kubeconfig=k", `--reset-connections-after=${value}`], {}, () => ({})).ok;
  expect(["0", "3s", "1s", "-5s"].map(isValid)).toEqual([true, true, false, false]);
});
