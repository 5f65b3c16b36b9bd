// Tests the setup and mounts of each volume type, and that unsupported ones are rejected by name.
import { describe, expect, it } from "vitest";
import type { Pod, Service, VolumeMount } from "@keelson/api";
import { utf8 } from "@keelson/base";
import { serviceVariables } from "../config/service-variables.ts";
import { shortened, terminationMessage } from "../status/termination-message.ts";
import { containerMounts } from "./container-mounts.ts";
import { hostsFile } from "./hosts-file.ts";
import { mountsUnder, parseMountTable } from "./mount-table.ts";
import { tokenLifetime } from "./token-lifetime.ts";
import { persistentVolumeSetup, volumeSetup } from "./volume-setup.ts";

const pod: Pod = { metadata: { name: "p", namespace: "n" }, spec: { containers: [{ name: "c" }] } };

describe("volumes", () => {
  it("in memory take no more than the pod may use, or their own limit", () => {
    const size = (limit?: string, memory?: string) => {
      const container = { name: "c", ...(memory === undefined ? {} : { resources: { limits: { memory } } }) };
      const emptyDir = { medium: "Memory", ...(limit === undefined ? {} : { sizeLimit: limit }) };
      return volumeSetup(
        { metadata: {}, spec: { containers: [container] } },
        { name: "v", emptyDir },
        { memory: "1Gi" },
      );
    };
    expect(size()).toMatchObject({ memory: true, sizeBytes: 2 ** 30 });
    expect(size("10Mi")).toMatchObject({ sizeBytes: 10 * 2 ** 20 });
    expect(size("2Gi", "64Mi")).toMatchObject({ sizeBytes: 64 * 2 ** 20 });
  });
  it.each([
    [{ nfs: { server: "-oremount", path: "/" } }, 'invalid NFS server "-oremount"'],
    [{ rbd: { image: "i", monitors: [] } }, "volume type rbd is not supported by this node"],
    [{ emptyDir: { medium: "HugePages" } }, 'emptyDir.medium "HugePages" is not supported by this node'],
    [{ hostPath: { path: "/a/../etc" } }, "invalid HostPath `/a/../etc`: must not contain '..'"],
  ])("%j is refused: %s", (source, message) =>
    expect(volumeSetup(pod, { name: "v", ...source }, {})).toEqual({ kind: "refused", message }),
  );
  it("behind a claim are directories or devices of the machine, or refused", () => {
    const volume = (spec: object) => persistentVolumeSetup({ metadata: { name: "pv" }, spec });
    const claimed = { accessModes: ["ReadWriteOnce"], capacity: { storage: "1Gi" }, claimRef: { name: "c" } };
    expect(volume({ ...claimed, local: { path: "/mnt/a" } })).toMatchObject({
      kind: "path",
      path: "/mnt/a",
      owned: true,
    });
    expect(volume({ ...claimed, fc: { lun: 1 } })).toEqual({
      kind: "refused",
      message: "type fc of PersistentVolume pv is not supported by this node",
    });
    expect(volume({ ...claimed, volumeMode: "Block", local: { path: "/dev/x" } })).toMatchObject({
      type: "BlockDevice",
      isBlock: true,
    });
  });
});

describe("mounts of a container", () => {
  const mount = (more: Partial<VolumeMount>, recursiveReadOnly = false) => {
    const container = { name: "c", volumeMounts: [{ name: "v", mountPath: "/m", ...more }] };
    const own: Pod = { metadata: {}, spec: { containers: [container], volumes: [{ name: "v", emptyDir: {} }, { name: "conf", configMap: {} }] } }; // prettier-ignore
    const result = containerMounts({ pod: own, container, variables: new Map([["A", "x"]]), recursiveReadOnly });
    return result.ok ? result.mounts[0] : result.message;
  };
  it("carry subPath, access and propagation", () => {
    expect(mount({ subPathExpr: "$(A)/./$$(A)" })).toMatchObject({ subPath: "x/$(A)", readOnly: false });
    expect(mount({ mountPropagation: "HostToContainer" })).toMatchObject({ propagation: "host-to-container" });
    expect(mount({ name: "conf" })).toMatchObject({ readOnly: true });
    const recursive = { readOnly: true, recursiveReadOnly: "IfPossible" };
    expect([mount(recursive), mount(recursive, true)]).toMatchObject([{ recursive: false }, { recursive: true }]);
  });
  it.each([
    [{ name: "none" }, 'cannot find volume "none" to mount into container "c"'],
    [{ subPath: "a/../../b" }, "unable to provision SubPath `a/../../b`: must not contain '..'"],
    [{ subPath: "/a" }, "error SubPath `/a` must not be an absolute path"],
    [{ subPathExpr: "$(B)" }, "missing value for B"],
    [
      { readOnly: true, recursiveReadOnly: "Enabled" },
      'failed to resolve recursive read-only mode: volume "v" requested recursive read-only mode, but it is not supported by the runtime',
    ],
  ])("%j is refused: %s", (more, message) => expect(mount(more)).toBe(message));
});

it("the hosts file is upstream's, byte for byte", () => {
  const named: Pod = {
    metadata: { name: "web-0", namespace: "n" },
    spec: { containers: [], subdomain: "web", hostAliases: [{ ip: "1.2.3.4", hostnames: ["a", "b"] }] },
  };
  const text = hostsFile({ pod: named, ips: ["10.0.0.7"], clusterDomain: "cluster.local", nodeHosts: "" });
  expect(text.split("\n").slice(7)).toEqual([
    "10.0.0.7\tweb-0.web.n.svc.cluster.local\tweb-0",
    "",
    "# Entries added by HostAliases.",
    "1.2.3.4\ta\tb",
    "",
  ]);
  const onHost: Pod = { metadata: {}, spec: { containers: [], hostNetwork: true } };
  expect(hostsFile({ pod: onHost, ips: [], clusterDomain: "", nodeHosts: "::1 me\n" })).toBe(
    "# Kubernetes-managed hosts file (host network).\n::1 me\n",
  );
});

it("Services are told of in both old ways, and the API server's always", () => {
  const service = (namespace: string, name: string, clusterIP: string, ports: object[]): Service =>
    ({ metadata: { namespace, name }, spec: { clusterIP, ports } }) as Service;
  const services = [
    service("default", "kubernetes", "10.0.0.1", [{ name: "https", port: 443 }]),
    service("n", "my-db", "10.0.0.2", [
      { port: 53, protocol: "UDP" },
      { name: "ad-min", port: 80 },
    ]),
    service("n", "headless", "None", [{ port: 1 }]),
    service("other", "far", "10.0.0.3", [{ port: 1 }]),
  ];
  const all = serviceVariables(pod, services);
  expect(Object.fromEntries([...all].filter(([name]) => name.startsWith("MY_DB")))).toEqual({
    MY_DB_SERVICE_HOST: "10.0.0.2",
    MY_DB_SERVICE_PORT: "53",
    MY_DB_SERVICE_PORT_AD_MIN: "80",
    MY_DB_PORT: "udp://10.0.0.2:53",
    MY_DB_PORT_53_UDP: "udp://10.0.0.2:53",
    MY_DB_PORT_53_UDP_PROTO: "udp",
    MY_DB_PORT_53_UDP_PORT: "53",
    MY_DB_PORT_53_UDP_ADDR: "10.0.0.2",
    MY_DB_PORT_80_TCP: "tcp://10.0.0.2:80",
    MY_DB_PORT_80_TCP_PROTO: "tcp",
    MY_DB_PORT_80_TCP_PORT: "80",
    MY_DB_PORT_80_TCP_ADDR: "10.0.0.2",
  });
  const unlinked = serviceVariables({ ...pod, spec: { containers: [], enableServiceLinks: false } }, services);
  expect(unlinked.get("KUBERNETES_SERVICE_HOST")).toBe("10.0.0.1");
  expect([...unlinked.keys(), ...all.keys()].filter((name) => /^(FAR|HEADLESS)/.test(name))).toEqual([]);
  expect(unlinked.has("MY_DB_PORT")).toBe(false);
});

it("mounts below a directory come innermost first, names unescaped", () => {
  const table = parseMountTable(
    ["/p", "/p/a\\040b", "/pq", "/p/a\\040b/c"]
      .map((at, id) => `${id} 1 0:1 / ${at} rw shared:1 - tmpfs tmpfs rw`)
      .join("\n"),
  );
  expect(mountsUnder(table, "/p").map(({ target }) => target)).toEqual(["/p/a b/c", "/p/a b", "/p"]);
});

it("a token is replaced after 80 % of its life, or a day", () => {
  const token = (life: number) => `h.${btoa(JSON.stringify({ aud: ["x"], exp: 1000 + life, iat: 1000 }))}.s`;
  expect(tokenLifetime(token(3600))).toEqual({ expiresMs: 4_600_000, refreshMs: 1_000_000 + 2_880_000 });
  expect(tokenLifetime(token(31_536_000))?.refreshMs).toBe(1_000_000 + 86_400_000);
  expect(tokenLifetime("opaque")).toBeUndefined();
});

it("the termination message is the file or the log's tail, within the size limit", () => {
  const log = utf8("2026-01-01T00:00:00Z stdout F one\n2026-01-01T00:00:01Z stderr F two\n");
  const said = (file: string, runtimeMessage = "") => terminationMessage({ runtimeMessage, file: utf8(file), log });
  expect([said("mine"), said(""), said("mine", "oom")]).toEqual(["mine", "one\ntwo\n", "oom: mine"]);
  expect(terminationMessage({ runtimeMessage: "", file: utf8(""), log: undefined })).toBe("");
  expect(shortened("x".repeat(20_000), 3)).toHaveLength(4_096);
});
