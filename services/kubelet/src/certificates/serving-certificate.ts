// The kubelet's serving certificate when no flag names one: signed by the cluster's CA, and self-signed until then.
import { productVersion } from "@keelson/base";
import { createApiClient, type LiveKubeconfig } from "@keelson/control";
import type { OwnNames } from "@keelson/ports";
import { LivePair, writeAtomically } from "@keelson/process";
import type { IdentityWorld } from "./client-identity.ts";
import { PairStore, readIfThere } from "./pair-store.ts";
import { requestCertificate } from "./signing-request.ts";

const selfSignedMs = 365 * 24 * 3_600_000;

export class ServingCertificate {
  readonly #world: IdentityWorld;
  readonly #folder: string;
  readonly #names: OwnNames;
  readonly #pairs: PairStore;

  constructor(world: IdentityWorld, folder: string, names: OwnNames) {
    this.#world = world;
    this.#folder = folder;
    this.#names = names;
    this.#pairs = new PairStore(world, folder, "kubelet-server");
  }

  /** Watches the files; `ca` gives the CA for client certificates. */
  async open(ca: () => string | undefined): Promise<LivePair> {
    const own = await this.#selfSigned();
    return new LivePair(() => {
      const signed = this.current();
      return { ...(signed === undefined ? own : { certificate: signed, key: signed }), ca: ca() };
    });
  }

  /** The certificate that the cluster's CA signed. */
  current(): string | undefined {
    return this.#pairs.read();
  }

  async renew(api: LiveKubeconfig): Promise<void> {
    const { certificates, clock, httpClient: http, logger } = this.#world;
    const client = createApiClient({ http, clock, config: api, userAgent: `keelson-kubelet/${productVersion}` });
    const key = certificates.newKey();
    const signerName = "kubernetes.io/kubelet-serving";
    const order = { signerName, usage: "server auth", names: this.#names, key };
    const certificate = await requestCertificate({ ...this.#world, client: () => client }, order);
    client.close();
    if (certificate === undefined) return;
    await this.#pairs.write(certificate, key);
    logger.log("info", "obtained a new serving certificate", { file: this.#pairs.path });
  }

  async #selfSigned(): Promise<{ readonly certificate: string; readonly key: string }> {
    const { certificates, clock } = this.#world;
    const [certificateFile, keyFile] = [`${this.#folder}/kubelet.crt`, `${this.#folder}/kubelet.key`];
    const certificate = readIfThere(this.#world, certificateFile) ?? "";
    const key = readIfThere(this.#world, keyFile) ?? "";
    const isGood = (certificates.read(certificate)?.endsMs ?? 0) > clock.wallMs();
    if (isGood && this.#world.secrets.isPair(certificate, key)) return { certificate, key };
    const hosts = [...this.#names.dnsNames, ...this.#names.addresses];
    const made = await certificates.selfSigned({ organization: "keelson-kubelet", hosts, validMs: selfSignedMs });
    await writeAtomically(this.#world.disk, { path: keyFile, text: made.key });
    await writeAtomically(this.#world.disk, { path: certificateFile, text: made.certificate });
    return made;
  }
}
