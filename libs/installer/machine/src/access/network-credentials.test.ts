// Proves that a worker's pod network and proxy get their own certificates when these are signed, and renew them.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { writeWhole } from "@keelson/adapters/whole-file";
import { resources } from "@keelson/api";
import { createMemoryApi } from "@keelson/memory-api";
import { createCa, issueCertificate, nodeUser, renderKubeconfig } from "@keelson/pki";
import { createVirtualClock } from "@keelson/sim";
import type { ProcessState } from "@keelson/supervisor";
import { afterAll, expect, test } from "vitest";
import { machineFiles } from "../files.ts";
import { readKubeconfig } from "../pki/kubeconfigs.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { NetworkCertificate } from "./network-certificate.ts";
import { NetworkCredentials } from "./network-credentials.ts";

const dayMs = 86_400_000;
const files = machineFiles(mkdtempSync(`${tmpdir()}/keelson-network-`));
afterAll(() => rmSync(files.root, { recursive: true, force: true }));
const ca = await createCa("ca", Date.now() - 10 * dayMs);
const issue = (commonName: string, nowMs = Date.now()) =>
  issueCertificate(ca, { commonName, usage: ["client"] }, nowMs);

test("a worker waits for its certificates, and restarts a process that runs with another identity", async () => {
  const kubelet = await issue(nodeUser("w1").commonName, Date.now() - dayMs);
  writeWhole(files.pki("ca.crt"), ca.certificate);
  const kubeconfig = renderKubeconfig({ user: "w1", servers: ["https://a:1"], ca: ca.certificate, ...kubelet });
  writeWhole(files.kubeconfig("kubelet"), kubeconfig);
  writeWhole(files.kubeconfig("kube-proxy"), kubeconfig);
  const api = createMemoryApi(createVirtualClock(() => Promise.resolve()));
  const acted: string[] = [];
  const credentials = new NetworkCredentials({
    files,
    settings: { role: "worker", name: "w1", address: "10.0.0.4" } as MachineSettings,
    supervisor: {
      states: () => [{ name: "kube-proxy", alive: true, stopped: false } as ProcessState],
      act: async (action, name) => void acted.push(`${action} ${name}`),
    },
  });
  const reconcile = () => credentials.reconcile(api, new AbortController().signal);
  expect((await reconcile()).warnings).toEqual([]);
  for (let check = 0; check < 5; check++) await reconcile();
  expect((await reconcile()).warnings).toHaveLength(2);
  expect(readKubeconfig(files.kubeconfig("pod-network"))).toBeUndefined();

  const type = resources.certificatesigningrequests;
  const requests = await api.list(type);
  const signed = new Map<string, string>();
  for (const request of requests.ok ? requests.object.items : []) {
    const process = request.metadata.name?.split("-csr-")[0] ?? "";
    const { certificate } = await issue(`system:${process}:w1`);
    signed.set(process, certificate);
    await api.update(type, { ...request, status: { certificate: btoa(certificate) } }, { subresource: "status" });
  }
  expect((await reconcile()).warnings).toBeUndefined();
  expect([...signed.keys()].toSorted()).toEqual(["kube-proxy", "pod-network"]);
  for (const [process, certificate] of signed)
    expect(readKubeconfig(files.kubeconfig(process))?.certificate).toBe(certificate);
  expect(acted).toEqual(["stop kube-proxy", "start kube-proxy"]);

  // A CA rotation gives the kubelet a new certificate, however recently the others were issued.
  const rotated = await issue(nodeUser("w1").commonName, Date.now() + 2_000);
  writeWhole(
    files.kubeconfig("kubelet"),
    renderKubeconfig({ user: "w1", servers: ["https://a:1"], ca: ca.certificate, ...rotated }),
  );
  await reconcile();
  const afterwards = await api.list(type);
  expect(afterwards.ok && afterwards.object.items.length).toBe(4);
});

test("a certificate is due late in its life, before it, and after the kubelet's was renewed", async () => {
  const own = new NetworkCertificate("kube-proxy", "w1");
  const nowMs = Date.now();
  const { certificate } = await issue(own.user, nowMs);
  const [older, newer] = await Promise.all([issue("kubelet", nowMs - dayMs), issue("kubelet", nowMs + dayMs)]);
  const dueAt = (days: number): boolean => own.isDue(certificate, older.certificate, nowMs + days * dayMs);
  expect([-2, 2, 200, 300].map(dueAt)).toEqual([true, false, false, true]);
  expect(own.isDue(certificate, newer.certificate, nowMs + 2 * dayMs)).toBe(true);
});
