// A kubeconfig whose credentials, inline or in referenced files, are reloaded while the process runs.
import { AppError, memoizedOnFiles } from "@keelson/base";
import type { ProxyChoice, Secrets } from "@keelson/ports";
import { LiveFiles, type TlsWatchOptions, watchCertificates } from "@keelson/process";
import { type ClientConfig, loadKubeconfig, type ReadFile } from "./kubeconfig.ts";

type Credentials = Pick<ClientConfig, "ca" | "certificate" | "key" | "token">;

/** Changes to the servers, their name and proxy, or the namespace take effect only after a restart. */
export class LiveKubeconfig extends LiveFiles<Credentials> implements ClientConfig {
  readonly servers: readonly string[];
  readonly namespace: string | undefined;
  readonly serverName: string | undefined;
  readonly proxy: ProxyChoice | undefined;

  /** Throws AppError `kubeconfig.invalid` or `file.unreadable`. */
  constructor(path: string, readFile: ReadFile, secrets: Pick<Secrets, "isPair">) {
    const read = memoizedOnFiles(readFile, (readNew) => loadKubeconfig(path, readNew));
    const { servers, namespace, serverName, proxy } = read();
    super(() => {
      const { ca, certificate, key, token } = read();
      return { ca, certificate, key, token };
    });
    this.servers = servers;
    this.namespace = namespace;
    this.serverName = serverName;
    this.proxy = proxy;
    this.onChange(() => {
      // A mismatched pair would fail every request, so keep the old pair until both files have been updated.
      if (this.certificate !== undefined && !secrets.isPair(this.certificate, this.key ?? ""))
        throw new AppError("kubeconfig.invalid", "kubeconfig: the private key does not match the certificate");
    });
  }

  get ca(): string | undefined {
    return this.current.ca;
  }

  get certificate(): string | undefined {
    return this.current.certificate;
  }

  get key(): string | undefined {
    return this.current.key;
  }

  get token(): string | undefined {
    return this.current.token;
  }
}

export type KubeconfigWorld = Omit<TlsWatchOptions, "certificates" | "secrets"> & {
  readonly secrets: Pick<Secrets, "certificateEndsMs" | "isPair">;
  readonly readFile: ReadFile;
};

/** Reads a kubeconfig and reloads it every few seconds until the scope stops. Throws like `LiveKubeconfig`. */
export function followKubeconfig(world: KubeconfigWorld, path: string): LiveKubeconfig {
  const config = new LiveKubeconfig(path, world.readFile, world.secrets);
  watchCertificates({ ...world, certificates: [{ port: "api", tls: config }] });
  return config;
}
