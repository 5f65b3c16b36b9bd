// The two clusters to compare: upstream's control plane and ours, each with a node that simulates containers.
import { type ChildProcess, spawn } from "node:child_process";
import { openSync } from "node:fs";
import { join } from "node:path";
import { render, type ServerKind, startServer, stopMs } from "../../bench/apiserver/servers.ts";
import { endProcess } from "../../harness/end-process.ts";

export type World = { readonly kind: ServerKind; readonly kubeconfig: string; readonly stop: () => Promise<void> };

const main = (service: string): string => new URL(`../../../services/${service}/src/main.ts`, import.meta.url).pathname;

export async function startWorld(kind: ServerKind, directory: string, portBase: number): Promise<World> {
  // Pods come with their accounts here, as in a cluster.
  const server = await startServer(kind, directory, portBase, { "disable-admission-plugins": "PodSecurity" });
  const { kubeconfig } = server;
  const at = (name: string): string => join(directory, name);
  const children: ChildProcess[] = [];
  const run = (name: string, command: string, args: readonly string[]): void => {
    const log = openSync(at(`${name}.log`), "a");
    children.push(spawn(command, args, { stdio: ["ignore", log, log] }));
  };
  const own = (service: string, flags: readonly string[], health: number): void =>
    run(service, process.execPath, [main(service), ...flags, `--health-address=127.0.0.1:${health}`]);
  const authority = {
    kubeconfig,
    "leader-elect": "false",
    "root-ca-file": at("ca.crt"),
    "cluster-signing-cert-file": at("ca.crt"),
    "cluster-signing-key-file": at("ca.key"),
  };
  if (kind === "keelson") {
    own("scheduler", render({ kubeconfig, "leader-elect": "false" }), portBase + 11);
    own("controller-manager", render(authority), portBase + 12);
  } else {
    run("scheduler", "kube-scheduler", render({ kubeconfig, "leader-elect": "false", "secure-port": 0 }));
    const accounts = { "service-account-private-key-file": at("accounts.key"), "secure-port": 0 };
    run("controller-manager", "kube-controller-manager", render({ ...authority, ...accounts }));
  }
  const runtime = `unix://${at("node.sock")}`;
  own("hollow", [`--listen=${runtime}`, "--pod-cidr=10.244.1.0/24"], portBase + 13);
  const node = {
    kubeconfig,
    "hostname-override": "node-1",
    "node-ip": "127.0.0.1",
    "pod-cidr": "10.244.1.0/24",
    "container-runtime-endpoint": runtime,
    "pod-logs-dir": at("pod-logs"),
  };
  own("kubelet", render(node), portBase + 14);
  return {
    kind,
    kubeconfig,
    stop: async () => {
      await Promise.all(children.map((child) => endProcess(child, "SIGTERM", stopMs)));
      await server.stop();
    },
  };
}
