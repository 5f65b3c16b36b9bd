// Proves: flags become a configuration, and all problems are reported together.
import { describe, expect, it } from "vitest";
import { parseKubeletConfig } from "./config.ts";

describe("kubelet flags", () => {
  it("are read", () => {
    const parsed = parseKubeletConfig(
      [
        "--kubeconfig=/k",
        "--hostname-override=Node-1",
        "--container-runtime-endpoint=unix:///run/x.sock",
        "--node-labels=a=b",
        "--register-with-taints=k=v:NoSchedule,x:NoExecute",
      ],
      {},
    );
    expect(parsed).toMatchObject({
      ok: true,
      config: {
        nodeName: "node-1",
        runtimeEndpoint: "unix:/run/x.sock",
        labels: { a: "b" },
        taints: [
          { key: "k", value: "v", effect: "NoSchedule" },
          { key: "x", effect: "NoExecute" },
        ],
      },
    });
  });

  it("win over the file that kubeadm writes", () => {
    const file = `apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: false}, x509: {clientCAFile: /etc/kubernetes/pki/ca.crt}}
clusterDNS: [10.96.0.10]
evictionHard: {memory.available: 200Mi}
evictionPressureTransitionPeriod: 30s
maxPods: 50
nodeStatusUpdateFrequency: 0s
registerWithTaints: [{key: a, value: b, effect: NoSchedule}]
rotateCertificates: true
staticPodPath: /etc/kubernetes/manifests
swapBehavior: LimitedSwap
`;
    const parse = (text: string) =>
      parseKubeletConfig(["--kubeconfig=/k", "--config=/c", "--max-pods=60"], {}, () => text);
    expect(parse(file)).toMatchObject({
      ok: true,
      warnings: ["--config: ignoring unsupported fields: swapBehavior"],
      config: {
        clusterDns: ["10.96.0.10"],
        podsMax: 60,
        pressureTransitionPeriodMs: 30_000,
        statusFrequencyMs: 10_000,
        taints: [{ key: "a", value: "b", effect: "NoSchedule" }],
        certificates: { renewsClient: true, folder: "/var/lib/kubelet/pki" },
        manifestFolder: "/etc/kubernetes/manifests",
        tls: { clientCaFile: "/etc/kubernetes/pki/ca.crt" },
      },
    });
    const problem = "--config /c: it must be a KubeletConfiguration of kubelet.config.k8s.io/v1beta1";
    expect(parse("kind: Other")).toEqual({ ok: false, problems: [problem] });
  });

  const withFields = (fields: string) =>
    parseKubeletConfig(
      ["--kubeconfig=/k", "--config=/c"],
      {},
      () => `apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n${fields}`,
    );

  it("come from the file for soft eviction, images, logs and restarts", () => {
    const parsed = withFields(`evictionSoft: {nodefs.available: 20%}
evictionSoftGracePeriod: {nodefs.available: 1m30s}
evictionMaxPodGracePeriod: 20
imageMaximumGCAge: 1h
containerLogMonitorInterval: 4s
crashLoopBackOff: {maxContainerRestartPeriod: 5s}`);
    const softEviction = {
      thresholds: { "nodefs.available": { share: 0.2 } },
      gracePeriodsMs: { "nodefs.available": 90_000 },
      podGraceSecondsMax: 20,
    };
    const upkeep = { softEviction, imageUnusedMaxMs: 3_600_000, logsEveryMs: 4_000, restartDelayMaxMs: 5_000 };
    expect(parsed).toMatchObject({ warnings: [], config: { upkeep } });
  });

  it.each([
    ["evictionSoft: {memory.available: 1Gi}", "needs a period"],
    ["evictionSoftGracePeriod: {memory.available: soon}", "signal=duration"],
    ["localStorageCapacityIsolation: false", "localStorageCapacityIsolation is not supported"],
    ["podsPerCore: 10", "podsPerCore is not supported"],
    ["imageMaximumGCAge: 1m", "more than 2m"],
    ["containerLogMonitorInterval: 1s", "at least 3s"],
    ["crashLoopBackOff: {maxContainerRestartPeriod: 6m}", "from 1s to 5m"],
  ])("reject %s", (field, problem) => {
    expect(withFields(field)).toEqual({ ok: false, problems: [expect.stringContaining(problem)] });
  });

  it("are all checked at once", () => {
    const parsed = parseKubeletConfig(
      ["--container-runtime-endpoint=tcp://x", "--node-labels=a", "--register-with-taints=k"],
      {},
    );
    expect(parsed).toMatchObject({ ok: false });
    expect(parsed.ok === false && parsed.problems).toHaveLength(4);
  });

  it("allow only namespaced sysctls", () => {
    const parse = (list: string) => parseKubeletConfig(["--kubeconfig=/k", `--allowed-unsafe-sysctls=${list}`], {});
    expect(parse("net.*,kernel.sem")).toMatchObject({ config: { allowedUnsafeSysctls: ["net.*", "kernel.sem"] } });
    expect(parse("vm.*")).toMatchObject({
      problems: ['--allowed-unsafe-sysctls: "vm.*" is not known to be namespaced'],
    });
  });

  it("that are unknown are named", () => {
    expect(parseKubeletConfig(["--kubeconfig=/k", "--wrong=1"], {})).toEqual({
      ok: false,
      problems: ["unknown flag: --wrong"],
    });
  });
});

it("the fields of recent releases reach the configuration and /configz, where eventRecordQPS 0 is no limit", () => {
  const fields = {
    apiVersion: "kubelet.config.k8s.io/v1beta1",
    kind: "KubeletConfiguration",
    eventRecordQPS: 0,
    failCgroupV1: true,
    enableSystemLogQuery: true,
    userNamespaces: { idsPerPod: 131_072 },
    memoryThrottlingFactor: 0.9,
    memoryReservationPolicy: "TieredReservation",
    imagePullCredentialsVerificationPolicy: "NeverVerifyAllowlistedImages",
    preloadedImagesVerificationAllowlist: ["registry.example/*"],
    cpuManagerPolicy: "static",
    cpuManagerPolicyOptions: { "strict-cpu-reservation": "true" },
    cpuManagerReconcilePeriod: "5s",
    reservedSystemCPUs: "0-1",
    evictionHard: { "memory.available": "1Gi" },
  };
  expect(parseKubeletConfig(["--kubeconfig=/k", "--config=/c"], {}, () => JSON.stringify(fields))).toMatchObject({
    warnings: [],
    description: { configz: { kubeletconfig: fields } },
    config: {
      eventRate: { perSecond: 0, burst: 100 },
      api: { systemLogs: "queries" },
      imageVerification: { allowlist: ["registry.example/*"] },
      resources: {
        failCgroupV1: true,
        idsPerPod: 131_072,
        memoryQos: { reserves: true, throttlingFactor: 0.9 },
        reserved: { cpu: 2_000 },
        staticCpus: { reserved: [0, 1], isStrict: true, wholeCoresOnly: false },
      },
    },
  });
});
