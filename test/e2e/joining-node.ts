// A machine that joins a cluster with a token, as kubeadm's users know it: a simulated runtime and a real kubelet that has
// nothing but a bootstrap kubeconfig.
import { type ChildProcess, spawn } from "node:child_process";
import { openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { compileCache } from "@keelson/supervisor";
import { endProcess } from "../harness/end-process.ts";
import { type LocalCluster, temporaryDirectory } from "./local-cluster.ts";

const services = fileURLToPath(new URL("../../services", import.meta.url));

/** A token of the cluster, and what kubeadm lets machines with one do. */
export function tokenManifest(id: string, secret: string): string {
  const binding = (name: string, role: string, group: string): string => `
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: "${name}"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "${role}"}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: Group, name: "${group}"}]`;
  const requests = "system:certificates.k8s.io:certificatesigningrequests";
  return `apiVersion: v1
kind: Secret
metadata: {name: bootstrap-token-${id}, namespace: kube-system}
type: bootstrap.kubernetes.io/token
stringData:
  token-id: ${id}
  token-secret: ${secret}
  usage-bootstrap-authentication: "true"
  usage-bootstrap-signing: "true"
  auth-extra-groups: system:bootstrappers:kubeadm:default-node-token
${binding("kubeadm:kubelet-bootstrap", "system:node-bootstrapper", "system:bootstrappers:kubeadm:default-node-token")}
${binding("kubeadm:node-autoapprove-bootstrap", `${requests}:nodeclient`, "system:bootstrappers:kubeadm:default-node-token")}
${binding("kubeadm:node-autoapprove-certificate-rotation", `${requests}:selfnodeclient`, "system:nodes")}
`;
}

export class JoiningNode {
  readonly directory = temporaryDirectory("join");
  readonly #children: ChildProcess[] = [];

  /** Starts runtime and kubelet; the cluster knows nothing of them but the token. */
  async start(cluster: LocalCluster, name: string, token: string): Promise<void> {
    const view = await cluster.kubectl("config", "view", "--raw", "--minify", "-o", "json");
    const config = JSON.parse(view.out) as {
      readonly clusters: unknown;
      readonly contexts: readonly [{ context: object }];
    };
    const users = [{ name: "joining", user: { token } }];
    const contexts = [{ name: "join", context: { ...config.contexts[0].context, user: "joining" } }];
    const bootstrap = { ...config, users, contexts, "current-context": "join" };
    writeFileSync(this.path("bootstrap.kubeconfig"), JSON.stringify(bootstrap));
    const socket = `unix://${this.path("runtime.sock")}`;
    this.#run("hollow", [`--listen=${socket}`, "--pod-cidr=10.244.99.0/24"]);
    this.#run("kubelet", [
      `--bootstrap-kubeconfig=${this.path("bootstrap.kubeconfig")}`,
      `--kubeconfig=${this.path("kubelet.kubeconfig")}`,
      `--cert-dir=${this.path("pki")}`,
      "--rotate-certificates",
      "--rotate-server-certificates",
      `--hostname-override=${name}`,
      "--node-ip=127.0.0.99",
      "--node-labels=joined=by-token",
      "--register-with-taints=joined=just-now:NoSchedule",
      `--container-runtime-endpoint=${socket}`,
      `--pod-logs-dir=${this.path("pod-logs")}`,
      `--root-dir=${this.path("root")}`,
    ]);
  }

  path(name: string): string {
    return join(this.directory, name);
  }

  log(): string {
    return readFileSync(this.path("kubelet.log"), "utf8");
  }

  async remove(): Promise<void> {
    await Promise.all(this.#children.map((child) => endProcess(child, "SIGTERM", 10_000)));
    rmSync(this.directory, { recursive: true, force: true });
  }

  #run(service: string, flags: readonly string[]): void {
    // As the cluster starts its own: without it a busy machine reads the sources for half a minute.
    const env = { ...process.env, NODE_COMPILE_CACHE: compileCache };
    const log = openSync(this.path(`${service}.log`), "a");
    const main = join(services, service, "src", "main.ts");
    this.#children.push(spawn(process.execPath, [main, ...flags], { env, stdio: ["ignore", log, log] }));
  }
}
