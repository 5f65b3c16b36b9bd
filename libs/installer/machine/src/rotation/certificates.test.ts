// Proves that a machine's certificates survive wrong clocks, follow the names in its settings, and that admin.conf is not in
// system:masters and keeps its identity when it is renewed.
import { X509Certificate } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { writeWhole } from "@keelson/adapters/whole-file";
import { issueCertificate, type ManagedCertificate, namesOf, renew, validityOf } from "@keelson/pki";
import { afterEach, beforeEach, expect, test } from "vitest";
import { installerKubeconfig } from "../api/api-access.ts";
import { externalUrl } from "../credentials/user-kubeconfigs.ts";
import { machineFiles, type MachineFiles } from "../files.ts";
import { adminGroups, ensureKubeconfigs } from "../pki/kubeconfigs.ts";
import { ensureCertificates } from "../pki/machine-certificates.ts";
import { ensureShared, readCa } from "../pki/shared-keys.ts";
import { kubeletCertDir, readKubeletPair, revertFutureCertificates } from "../pki/worker-certificates.ts";
import type { ClusterSettings, MachineSettings } from "../settings/machine-settings.ts";
import { machineCertificates, renewAlone } from "./all-certificates.ts";

const dayMs = 86_400_000;
const nowMs = Date.UTC(2030, 0, 1);

function settingsWith(more: Partial<ClusterSettings> = {}): MachineSettings {
  const networks = { podSubnet: "10.244.0.0/16", serviceSubnet: "10.96.0.0/12", dnsDomain: "cluster.local" };
  const cluster = { clusterName: "c", storeToken: "t", certSANs: [], historyMs: 0, ...networks, ...more };
  const node = { name: "m1", address: "192.0.2.1", runtime: "hollow", labels: [], taints: [] } as const;
  return { format: 1, role: "control-plane", apiPort: 6443, apiServers: [], cluster, ...node };
}

const settings = settingsWith();
let files: MachineFiles;

beforeEach(async () => {
  files = machineFiles(mkdtempSync(join(tmpdir(), "keelson-machine-pki-")));
  await ensureShared(files, nowMs - 100 * dayMs);
  await ensureCertificates(files, settings, nowMs);
  await ensureKubeconfigs(files, settings, nowMs);
});
afterEach(() => rmSync(files.root, { recursive: true, force: true }));

const all = (): readonly ManagedCertificate[] => machineCertificates(files, settings).held;
const read = (name: string): string => readFileSync(files.pki(name), "utf8");
const invalidAt = (ms: number): readonly string[] =>
  all().flatMap(({ name, read: current }) => {
    const { fromMs = Infinity, toMs = 0 } = validityOf(current() ?? "") ?? {};
    return fromMs <= ms && ms < toMs ? [] : [name];
  });

test.each([300, 3_000, 10_000, -30, -21_900])("a start with the clock off by %i days does no harm", async (days) => {
  // Each of these forces a certificate to be issued by the wrong clock.
  rmSync(files.pki("etcd/peer.crt"));
  await renewAlone(files, settingsWith({ certSANs: ["new.example"] }), nowMs + days * dayMs);
  expect([invalidAt(nowMs), invalidAt(nowMs + 364 * dayMs)]).toEqual([[], []]);
});

test.each(["", "\0\0\0", "clusters: [{"])("a kubeconfig that holds %j is named, and the remedy works", async (text) => {
  const path = files.kubeconfig("scheduler");
  writeWhole(path, text);
  await expect(renewAlone(files, settings, nowMs)).rejects.toThrow(`cannot use ${path}: `);
  rmSync(path);
  await renewAlone(files, settings, nowMs);
  expect(invalidAt(nowMs)).toEqual([]);
});

test("a certificate that is not yet valid is renewed", async () => {
  const [apiserver] = all();
  if (apiserver === undefined) throw new Error("no certificates");
  apiserver.write(await issueCertificate(readCa(files, "cluster"), apiserver.subject, nowMs + 300 * dayMs));
  expect(await ensureCertificates(files, settings, nowMs)).toEqual(["apiserver"]);
  expect(invalidAt(nowMs)).toEqual([]);
  await expect(renew(apiserver, 0)).rejects.toThrow("the clock says 1970-01-01");
});

test("the API server's certificate follows added and removed names", async () => {
  const named = settingsWith({
    certSANs: ["API.example", "2001:DB8:0::1", "bücher.example", "*.apps.example"],
    controlPlaneEndpoint: "lb.example:443",
    floatingIp: "192.0.2.100",
  });
  expect(await ensureCertificates(files, named, nowMs)).toEqual(["apiserver"]);
  expect(await ensureCertificates(files, named, nowMs)).toEqual([]);
  const certificate = new X509Certificate(read("apiserver.crt"));
  expect([certificate.checkHost("lb.example"), certificate.checkIP("192.0.2.100")]).toEqual([
    "lb.example",
    "192.0.2.100",
  ]);
  expect(await ensureCertificates(files, settings, nowMs)).toEqual(["apiserver"]);
  expect(namesOf(read("apiserver.crt")).dnsNames).not.toContain("lb.example");
});

test("only super-admin.conf is in system:masters, and admin.conf keeps its group", async () => {
  const isMaster = (one: ManagedCertificate) => namesOf(one.read() ?? "").organizations.includes("system:masters");
  expect(all().filter(isMaster)).toMatchObject([{ name: "super-admin.conf" }]);
  const groups = adminGroups(files);
  expect(await ensureKubeconfigs(files, settings, nowMs + 300 * dayMs)).toContain("admin");
  expect(adminGroups(files)).toEqual(groups);
  expect(installerKubeconfig(files)).toBe(files.kubeconfig("super-admin"));
  rmSync(files.kubeconfig("super-admin"));
  expect(installerKubeconfig(files)).toBe(files.kubeconfig("admin"));
});

test("a worker goes back from a certificate that was signed in the future", async () => {
  const issue = async (file: string, atMs: number): Promise<string> => {
    const pair = await issueCertificate(readCa(files, "cluster"), { commonName: "w", usage: ["client"] }, atMs);
    writeWhole(join(kubeletCertDir(files), file), pair.certificate);
    return pair.certificate;
  };
  const good = await issue("kubelet-client-2030-01-01-00-00-00.pem", nowMs);
  await issue("kubelet-client-2030-10-28-00-00-00.pem", nowMs + 300 * dayMs);
  symlinkSync("kubelet-client-2030-10-28-00-00-00.pem", join(kubeletCertDir(files), "kubelet-client-current.pem"));
  expect([0, nowMs + 300 * dayMs, nowMs].map((ms) => revertFutureCertificates(files, ms))).toEqual([
    false,
    false,
    true,
  ]);
  expect(readKubeletPair(files, "kubelet-client")).toBe(good);
});

test.each([
  [{}, "https://192.0.2.1:6443"],
  [{ floatingIp: "192.0.2.100" }, "https://192.0.2.100:6443"],
  [{ floatingIp: "192.0.2.100", controlPlaneEndpoint: "lb.example:443" }, "https://lb.example:443"],
  [{ controlPlaneEndpoint: "2001:db8::1" }, "https://[2001:db8::1]:6443"],
])("with %j a kubeconfig names %s", (cluster, url) => {
  expect(externalUrl(settingsWith(cluster))).toBe(url);
});
