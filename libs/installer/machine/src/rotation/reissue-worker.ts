// Replaces a worker's certificates during a CA rotation. The agent requests them as the kubelet would, with the same names, and
// the kubelet reloads the files.
import { createOwnCertificates } from "@keelson/adapters/own-certificates";
import { type CertificateSigningRequest, resources } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import { bundleOf, isSignedBy, namesOf } from "@keelson/pki";
import { eventually, refused } from "../api/api-access.ts";
import type { MachineFiles } from "../files.ts";
import { readKubeconfig } from "../pki/kubeconfigs.ts";
import { type KubeletPair, kubeletPairs, readKubeletPair, writeKubeletPair } from "../pki/worker-certificates.ts";
import { workerKubeconfigs } from "./trust.ts";

const type = resources.certificatesigningrequests;
const signingLimitMs = 60_000;

const requests = {
  "kubelet-client": { signerName: "kubernetes.io/kube-apiserver-client-kubelet", usage: "client auth" },
  "kubelet-server": { signerName: "kubernetes.io/kubelet-serving", usage: "server auth" },
} as const;

/** Resolves when `ca` has signed every certificate of this worker. Throws AppError `machine.not-ready` or `machine.refused`. */
export async function reissueWorkerCertificates(client: ApiClient, files: MachineFiles, ca: string): Promise<void> {
  for (const pair of kubeletPairs) {
    const current = readKubeletPair(files, pair);
    if (current !== undefined && !isSignedBy(current, ca))
      writeKubeletPair(files, pair, await request(client, pair, current));
  }
  for (const path of workerKubeconfigs(files)) {
    const certificate = readKubeconfig(path)?.certificate;
    if (certificate !== undefined && !isSignedBy(certificate, ca))
      throw new AppError("machine.not-ready", `${path} still has a certificate of the old CA`);
  }
}

/** Returns the new certificate and its key. */
async function request(client: ApiClient, pair: KubeletPair, current: string): Promise<string> {
  const certificates = createOwnCertificates();
  const key = certificates.newKey();
  const name = `node-csr-${certificates.keyId(key) ?? ""}`;
  const { signerName, usage } = requests[pair];
  const text = await certificates.request(namesOf(current), key);
  const created = await client.create<CertificateSigningRequest>(type, {
    apiVersion: "certificates.k8s.io/v1",
    kind: "CertificateSigningRequest",
    metadata: { name },
    spec: { request: Buffer.from(text).toString("base64"), signerName, usages: ["digital signature", usage] },
  });
  if (!created.ok) throw refused(`the request for a ${pair} certificate`, created.status);
  const certificate = await eventually(`approved ${pair} certificate (kubectl get csr)`, signingLimitMs, async () => {
    const found = await client.get(type, name);
    return found.ok ? found.object.status?.certificate : undefined;
  });
  return bundleOf([Buffer.from(certificate, "base64").toString("utf8"), key]);
}
