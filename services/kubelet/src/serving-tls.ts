// The kubelet API's serving certificate: the one from the flags, otherwise the kubelet's client certificate.
import type { ClientConfig } from "@keelson/control";
import type { HttpListenOptions } from "@keelson/ports";
import { LivePair } from "@keelson/process";
import type { KubeletConfig } from "./config.ts";

/** Undefined if there is no certificate (the kubeconfig uses a token), which disables the kubelet API. */
export function servingTls(
  { certificateFile, keyFile, clientCaFile }: KubeletConfig["tls"],
  api: ClientConfig,
  readFile: (path: string) => string,
): LivePair | undefined {
  const read = () => ({
    certificate: certificateFile === undefined ? api.certificate : readFile(certificateFile),
    key: keyFile === undefined ? api.key : readFile(keyFile),
    ca: clientCaFile === undefined ? api.ca : readFile(clientCaFile),
  });
  const { certificate, key } = read();
  if (certificate === undefined || key === undefined) return undefined;
  return new LivePair(() => {
    const now = read();
    return { ...now, certificate: now.certificate ?? "", key: now.key ?? "" };
  });
}

type ListenerTls = NonNullable<HttpListenOptions["tls"]>;

/** `pair` with the TLS versions and cipher suites of the flags. It still follows a renewal of the certificate. */
export function withProtocol(pair: ListenerTls, protocol: KubeletConfig["api"]["protocol"]): ListenerTls {
  return {
    ...protocol,
    get certificate() {
      return pair.certificate;
    },
    get key() {
      return pair.key;
    },
    get ca() {
      return pair.ca;
    },
    ...(pair.onChange && { onChange: pair.onChange.bind(pair) }),
  };
}
