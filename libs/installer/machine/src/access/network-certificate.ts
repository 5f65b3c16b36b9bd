// The client certificate of a worker's pod network or proxy: when it is due, and how it is requested with the kubelet's
// credential.
import { createOwnCertificates } from "@keelson/adapters/own-certificates";
import { type CertificateSigningRequest, nodeNetworkSigner, nodeNetworkUsers, resources } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import { type KeyPair, validityOf } from "@keelson/pki";
import { refused } from "../api/api-access.ts";

export type NetworkProcess = keyof typeof nodeNetworkUsers;

const type = resources.certificatesigningrequests;
const renewAtShare = 0.7;
const certificates = createOwnCertificates();

export class NetworkCertificate {
  readonly user: string;
  readonly #process: NetworkProcess;
  /** The private key of the pending request. */
  #key: string | undefined;

  constructor(process: NetworkProcess, node: string) {
    this.#process = process;
    this.user = `${nodeNetworkUsers[process].prefix}${node}`;
  }

  /** Whether `certificate` is this user's and has not expired. */
  isUsable(certificate: string, nowMs: number): boolean {
    const facts = certificates.read(certificate);
    return facts?.commonName === this.user && nowMs < facts.endsMs;
  }

  /** It is also due when the kubelet has a newer one, so that it follows the kubelet to a new CA. */
  isDue(certificate: string, kubeletCertificate: string, nowMs: number): boolean {
    const life = validityOf(certificate);
    if (life === undefined || !this.isUsable(certificate, nowMs) || nowMs < life.fromMs) return true;
    if (life.fromMs < (validityOf(kubeletCertificate)?.fromMs ?? 0)) return true;
    return nowMs >= life.fromMs + (life.toMs - life.fromMs) * renewAtShare;
  }

  /** Makes the request or checks on it; undefined while it is pending. Throws AppError `machine.refused`. */
  async request(client: ApiClient): Promise<KeyPair | undefined> {
    const key = (this.#key ??= certificates.newKey());
    const name = `${this.#process}-csr-${certificates.keyId(key) ?? ""}`;
    let found = await client.get(type, name);
    if (!found.ok && found.status.code === 404) found = await client.create(type, await this.#requestFor(name, key));
    if (!found.ok) throw refused(`the certificate request of ${this.user}`, found.status);
    const { certificate, conditions = [] } = found.object.status ?? {};
    if (conditions.some((condition) => condition.type === "Denied" || condition.type === "Failed"))
      throw new AppError("machine.refused", `the request ${name} was denied or failed; delete it to try again`);
    if (certificate === undefined) return undefined;
    this.#key = undefined;
    return { certificate: Buffer.from(certificate, "base64").toString("utf8"), key };
  }

  async #requestFor(name: string, key: string): Promise<CertificateSigningRequest> {
    const organizations = [nodeNetworkUsers[this.#process].group];
    const request = await certificates.request(
      { commonName: this.user, organizations, dnsNames: [], addresses: [] },
      key,
    );
    return {
      apiVersion: "certificates.k8s.io/v1",
      kind: "CertificateSigningRequest",
      metadata: { name },
      spec: {
        request: Buffer.from(request).toString("base64"),
        signerName: nodeNetworkSigner,
        usages: ["digital signature", "client auth"],
      },
    };
  }
}
