// Proves that the command line selects controllers as upstream's does, and that every problem is named at once.
import { describe, expect, it } from "vitest";
import { controllerNames, controllersDisabledByDefault } from "./controllers.ts";
import { parseControllerManagerConfig } from "./config.ts";

function controllersOf(...flags: string[]): readonly string[] {
  const parsed = parseControllerManagerConfig(["--kubeconfig=k", ...flags], {});
  return parsed.ok ? parsed.config.controllers : parsed.problems;
}

describe("--controllers", () => {
  const usual = controllerNames.filter((name) => !controllersDisabledByDefault.includes(name));

  it("selects all, all but some, some, by short, long and former names", () => {
    expect(controllersOf()).toEqual(usual);
    expect(controllersOf("--controllers=*,-job,-cronjob-controller")).toEqual(
      usual.filter((name) => name !== "job" && name !== "cronjob"),
    );
    expect(controllersOf("--controllers=*,bootstrapsigner,tokencleaner")).toEqual(usual);
    expect(controllersOf("--controllers=replicaset-controller,deployment")).toEqual(["deployment", "replicaset"]);
    expect(controllersOf("--controllers=nonsense")).toEqual([
      '--controllers: "nonsense" is not in the list of known controllers',
    ]);
  });
});

describe("the command line", () => {
  it("names all its problems", () => {
    const parsed = parseControllerManagerConfig(
      ["--leader-elect-lease-duration=3s", "--leader-elect-renew-deadline=4s"],
      {},
    );
    expect(parsed).toEqual({
      ok: false,
      problems: [
        "--kubeconfig is required",
        "--leader-elect-renew-deadline must be shorter than --leader-elect-lease-duration",
      ],
    });
  });

  it("configures one CA for all signers, or one per signer", () => {
    const signingOf = (...flags: string[]): unknown => {
      const parsed = parseControllerManagerConfig(["--kubeconfig=k", ...flags], {});
      return parsed.ok ? parsed.config.signing.authorities : parsed.problems;
    };
    expect(signingOf()).toEqual([]);
    const shared = signingOf("--cluster-signing-cert-file=ca.crt", "--cluster-signing-key-file=ca.key");
    expect(shared).toHaveLength(4);
    const own = ["--cluster-signing-kubelet-client-cert-file=n.crt", "--cluster-signing-kubelet-client-key-file=n.key"];
    const files = { certificateFile: "n.crt", keyFile: "n.key" };
    expect(signingOf(...own)).toEqual([{ signerName: "kubernetes.io/kube-apiserver-client-kubelet", ...files }]);
    expect(signingOf(own[0] as string)).toEqual([
      "--cluster-signing-kubelet-client-cert-file and -key-file must be set together",
    ]);
    expect(signingOf(...own, "--cluster-signing-cert-file=ca.crt", "--cluster-signing-key-file=ca.key")).toEqual([
      "--cluster-signing-cert-file and --cluster-signing-kubelet-client-cert-file are mutually exclusive",
    ]);
  });

  it("cuts the pods' addresses into one block for each node", () => {
    const blocksOf = (...flags: string[]): unknown => {
      const parsed = parseControllerManagerConfig(["--kubeconfig=k", ...flags], {});
      return parsed.ok ? parsed.config.nodeIpam?.blocks : parsed.problems;
    };
    const asked = ["--allocate-node-cidrs=true", "--cluster-cidr=10.244.0.0/16"];
    expect(blocksOf("--cluster-cidr=10.244.0.0/16")).toBeUndefined();
    expect(blocksOf(...asked)).toMatchObject({ prefixLength: 24, count: 256 });
    expect(blocksOf(...asked, "--node-cidr-mask-size=26")).toMatchObject({ prefixLength: 26, count: 1024 });
    expect(blocksOf("--allocate-node-cidrs")).toEqual(["--allocate-node-cidrs needs --cluster-cidr"]);
    expect(blocksOf(...asked, "--node-cidr-mask-size=15")).toEqual([
      "--cluster-cidr 10.244.0.0/16 is smaller than one node's pod CIDR, /15",
    ]);
  });

  it("runs what is off by default only where it is named", () => {
    expect(controllersOf("--controllers=*,kubelet-serving-certificate-approving")).toEqual(controllerNames);
  });

  it("warns of what has no effect, and reads bare seconds", () => {
    const parsed = parseControllerManagerConfig(
      ["--kubeconfig=k", "--cluster-name=c", "--pod-eviction-timeout=30s", "--node-monitor-grace-period=40"],
      {},
    );
    expect(parsed).toMatchObject({
      ok: true,
      config: { nodes: { monitorGraceMs: 40_000 }, podEvictionTimeoutMs: 30_000 },
    });
    expect(parsed.ok ? parsed.warnings.length : 0).toBe(1);
  });
});
