// Who this kubelet is to the API servers. A machine that has no certificate yet asks for one with its bootstrap credentials and
// writes the kubeconfig that names it; other programs of the node use that, too. Later the certificate is renewed before it ends,
// and one that has ended all the same is asked for as at the beginning.
import { formatYaml } from "@keelson/api";
import { AppError, encodeBase64, productVersion, utf8 } from "@keelson/base";
import { type ApiClient, type ClientConfig, createApiClient, LiveKubeconfig } from "@keelson/control";
import type { HttpClient, Logger, OwnCertificates, OwnNames, Scope, Secrets } from "@keelson/ports";
import { PairStore, type PairStoreWorld, readIfThere, writeWhole } from "./pair-store.ts";
import { askForCertificate } from "./signing-request.ts";

export type IdentityWorld = PairStoreWorld & {
  readonly certificates: OwnCertificates;
  readonly httpClient: HttpClient;
  readonly logger: Logger;
  readonly scope: Scope;
  readonly secrets: Pick<Secrets, "isPair">;
};

export type IdentityFiles = {
  readonly kubeconfig: string;
  /** Undefined: there is no other way in than the kubeconfig. */
  readonly bootstrapKubeconfig: string | undefined;
  readonly certificates: string;
};

type WayIn = { readonly config: ClientConfig; readonly client: () => ApiClient; readonly close: () => void };

export class ClientIdentity {
  readonly names: OwnNames;
  readonly #world: IdentityWorld;
  readonly #files: IdentityFiles;
  readonly #pairs: PairStore;

  constructor(world: IdentityWorld, files: IdentityFiles, nodeName: string) {
    this.#world = world;
    this.#files = files;
    this.#pairs = new PairStore(world, files.certificates, "kubelet-client");
    this.names = {
      commonName: `system:node:${nodeName}`,
      organizations: ["system:nodes"],
      dnsNames: [],
      addresses: [],
    };
  }

  /** Resolves once the kubeconfig names a certificate that holds. Throws AppError when the bootstrap kubeconfig is of no use. */
  async obtain(): Promise<void> {
    if (this.#hasIdentity()) return;
    const way = this.#wayIn();
    if (way === undefined) return;
    this.#world.logger.log("info", "asking for a certificate with bootstrap credentials", {
      kubeconfig: this.#files.bootstrapKubeconfig,
    });
    await this.#ask(way.client);
    way.close();
    if (!this.#world.scope.stopped) await this.#writeKubeconfig(way.config);
  }

  /** A new certificate in place of the one that `api` has; whoever follows the files takes it. */
  async renew(api: LiveKubeconfig): Promise<void> {
    const own = this.#clientOf(api);
    let way: WayIn | undefined;
    await this.#ask(() => {
      if (!this.#hasEnded(api.certificate)) return own;
      way ??= this.#wayIn(); // it may end while one waits
      return way?.client() ?? own;
    });
    own.close();
    way?.close();
    if (this.#world.scope.stopped) return;
    const isNamed = readIfThere(this.#world, this.#files.kubeconfig)?.includes(this.#pairs.path) === true;
    if (!isNamed) await this.#writeKubeconfig(api);
  }

  #hasIdentity(): boolean {
    if (readIfThere(this.#world, this.#files.kubeconfig) === undefined) return false;
    try {
      return !this.#hasEnded(this.#read(this.#files.kubeconfig).certificate);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      this.#world.logger.log("warn", "the kubeconfig is of no use", { reason: error.message });
      return false;
    }
  }

  #hasEnded(certificate: string | undefined): boolean {
    const facts = certificate === undefined ? undefined : this.#world.certificates.read(certificate);
    return facts === undefined || facts.endsMs <= this.#world.clock.wallMs();
  }

  /** The bootstrap credentials, read again at each use: a token that has ended is replaced in the file. */
  #wayIn(): WayIn | undefined {
    if (this.#files.bootstrapKubeconfig === undefined) return undefined;
    // The installer removes the file once there is a certificate.
    if (readIfThere(this.#world, this.#files.bootstrapKubeconfig) === undefined)
      throw new AppError(
        "kubeconfig.invalid",
        `this node has no valid certificate and ${this.#files.bootstrapKubeconfig} is missing: join it again, or put a kubeconfig with a new bootstrap token there`,
      );
    const config = this.#read(this.#files.bootstrapKubeconfig);
    const client = this.#clientOf(config);
    const fresh = (): ApiClient => {
      try {
        config.reload();
      } catch (error) {
        if (!(error instanceof AppError)) throw error; // being written: what was there is used once more
      }
      return client;
    };
    return { config, client: fresh, close: () => client.close() };
  }

  #read(kubeconfig: string): LiveKubeconfig {
    return new LiveKubeconfig(kubeconfig, this.#world.readFile, this.#world.secrets);
  }

  #clientOf(config: ClientConfig): ApiClient {
    const { clock, httpClient } = this.#world;
    return createApiClient({ http: httpClient, clock, config, userAgent: `keelson-kubelet/${productVersion}` });
  }

  /** The key waits on the disk for its certificate: who starts again meanwhile asks for the same. */
  async #ask(client: () => ApiClient): Promise<void> {
    const { certificates, disk } = this.#world;
    const waiting = `${this.#files.certificates}/kubelet-client.key.tmp`;
    const former = readIfThere(this.#world, waiting);
    const isKey = former !== undefined && certificates.keyId(former) !== undefined;
    const key = isKey ? former : certificates.newKey();
    if (!isKey) await writeWhole(this.#world, waiting, key);
    const signerName = "kubernetes.io/kube-apiserver-client-kubelet";
    const order = { signerName, usage: "client auth", names: this.names, key };
    const certificate = await askForCertificate({ ...this.#world, client }, order);
    if (certificate === undefined) return;
    await this.#pairs.write(certificate, key);
    await disk.remove(waiting);
    this.#world.logger.log("info", "has a new client certificate", { file: this.#pairs.path });
  }

  async #writeKubeconfig({ servers, ca }: ClientConfig): Promise<void> {
    const { path } = this.#pairs;
    const authority = ca === undefined ? {} : { "certificate-authority-data": encodeBase64(utf8(ca)) };
    const name = (index: number): string => (index === 0 ? "default-cluster" : `default-cluster-${index + 1}`);
    const config = {
      apiVersion: "v1",
      kind: "Config",
      clusters: servers.map((server, i) => ({ name: name(i), cluster: { ...authority, server } })),
      users: [{ name: "default-auth", user: { "client-certificate": path, "client-key": path } }],
      contexts: [
        {
          name: "default-context",
          context: { cluster: name(0), namespace: "default", user: "default-auth" },
        },
      ],
      "current-context": "default-context",
    };
    const { kubeconfig } = this.#files;
    const end = kubeconfig.lastIndexOf("/");
    if (end > 0) await this.#world.disk.makeDirectory(kubeconfig.slice(0, end));
    await writeWhole(this.#world, kubeconfig, formatYaml(config));
  }
}
