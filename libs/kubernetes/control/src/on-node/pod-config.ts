// The API server and the ServiceAccount of the pod in which this process runs.
import { existsSync } from "node:fs";
import { readTextFile } from "@keelson/adapters/node";
import type { ClientConfig } from "../client/kubeconfig.ts";

const accountFolder = "/var/run/secrets/kubernetes.io/serviceaccount";

type Env = Readonly<Record<string, string | undefined>>;

/** False outside a pod, and in one whose token is not mounted. */
export function hasServiceAccount(env: Env): boolean {
  return Boolean(env["KUBERNETES_SERVICE_HOST"]) && existsSync(`${accountFolder}/token`);
}

/** Returns undefined outside a pod, and if $KUBECONFIG is set. Throws AppError `file.unreadable`. */
export function loadPodConfig(env: Env): ClientConfig | undefined {
  const { KUBERNETES_SERVICE_HOST: host = "", KUBERNETES_SERVICE_PORT: port = "443", KUBECONFIG: files = "" } = env;
  if (host === "" || files !== "") return undefined;
  const namespaceFile = `${accountFolder}/namespace`;
  return {
    servers: [`https://${host.includes(":") ? `[${host}]` : host}:${port}`],
    ca: readTextFile(`${accountFolder}/ca.crt`),
    token: readTextFile(`${accountFolder}/token`).trim(),
    certificate: undefined,
    key: undefined,
    namespace: env["POD_NAMESPACE"] || (existsSync(namespaceFile) ? readTextFile(namespaceFile).trim() : undefined),
  };
}
