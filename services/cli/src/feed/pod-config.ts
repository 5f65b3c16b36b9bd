// The API server and the ServiceAccount of the pod in which this process runs.
import { readTextFile } from "@keelson/adapters/node";
import type { ClientConfig } from "@keelson/control";

const accountFolder = "/var/run/secrets/kubernetes.io/serviceaccount";

/** Returns undefined outside a pod, and if $KUBECONFIG is set. Throws AppError `file.unreadable`. */
export function loadPodConfig(env: Readonly<Record<string, string | undefined>>): ClientConfig | undefined {
  const { KUBERNETES_SERVICE_HOST: host = "", KUBERNETES_SERVICE_PORT: port = "443", KUBECONFIG: files = "" } = env;
  if (host === "" || files !== "") return undefined;
  return {
    servers: [`https://${host.includes(":") ? `[${host}]` : host}:${port}`],
    ca: readTextFile(`${accountFolder}/ca.crt`),
    token: readTextFile(`${accountFolder}/token`).trim(),
    certificate: undefined,
    key: undefined,
    namespace: undefined,
  };
}
