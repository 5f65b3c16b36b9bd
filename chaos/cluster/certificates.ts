// The certificates of a store with TLS: one CA, and leaf certificates that can be reissued in place with any lifetime,
// as a renewal tool would.
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createCa, issueCertificate, type KeyPair } from "@keelson/pki";
import type { TlsMaterial } from "@keelson/ports";
import { mutualTlsFlags, type TlsFiles } from "../../test/harness/store-members.ts";

const leaves = ["server", "peer", "client"] as const;
type CertificateFile = `${(typeof leaves)[number]}.${"crt" | "key"}` | "ca.crt";

export class StoreCertificates {
  readonly #directory: string;
  #ca: KeyPair | undefined;

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Issues new leaf certificates with this lifetime. The CA is created once. */
  async issue(validMs: number): Promise<void> {
    mkdirSync(this.#directory, { recursive: true });
    this.#ca ??= await createCa("chaos-ca");
    this.#write("ca.crt", this.#ca.certificate);
    for (const leaf of leaves) {
      const pair = await issueCertificate(this.#ca, {
        commonName: `chaos-${leaf}`,
        usage: ["server", "client"],
        dnsNames: ["localhost"],
        addresses: ["127.0.0.1"],
        validMs,
      });
      this.#write(`${leaf}.key`, pair.key);
      this.#write(`${leaf}.crt`, pair.certificate);
    }
  }

  get flags(): Readonly<Record<string, string>> {
    const filesOf = (name: "server" | "peer"): TlsFiles => ({
      caFile: this.#path("ca.crt"),
      certFile: this.#path(`${name}.crt`),
      keyFile: this.#path(`${name}.key`),
    });
    return mutualTlsFlags(filesOf("server"), filesOf("peer"));
  }

  /** The current client certificate. */
  client(): Partial<TlsMaterial> {
    const read = (name: CertificateFile): string => readFileSync(this.#path(name), "utf8");
    return { ca: read("ca.crt"), certificate: read("client.crt"), key: read("client.key") };
  }

  #path(name: CertificateFile): string {
    return join(this.#directory, name);
  }

  #write(name: CertificateFile, text: string): void {
    writeFileSync(`${this.#path(name)}.new`, text, { mode: 0o600 });
    renameSync(`${this.#path(name)}.new`, this.#path(name));
  }
}
