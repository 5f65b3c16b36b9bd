// The kubelet API's serving certificate: the one from the flags, otherwise the kubelet's client certificate.
import type { ClientConfig } from "@keelson/control";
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
