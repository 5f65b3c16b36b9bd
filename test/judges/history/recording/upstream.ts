// Upstream's cluster with one node and an audit log, and the commands that the checks run against it.
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { createInterface } from "node:readline";
import { ensureImages } from "@keelson/images";
import { ownModulesFlag } from "@keelson/supervisor";
import { machineNetwork } from "../../../../libs/installer/local/src/machines/machine-network.ts";
import { cliMain, eventually, keelson, type Ran, runCommand } from "../../../e2e/local-cluster.ts";
import { startUpstream, type UpstreamCluster } from "../../../parity/upstream/cluster.ts";
import { registryPort, serveRegistry } from "../../../parity/workloads/harness/registry.ts";

export const neededPrograms = ["etcd", "etcdctl", "kube-apiserver", "kubelet", "kube-proxy", "kubectl", "chromium"];
export const limitMs = 240_000;

export function say(text: string): void {
  process.stdout.write(`${text.trimEnd()}\n`);
}

/** Runs the CLI, and prints what it printed. */
export async function shown(...args: readonly string[]): Promise<Ran> {
  const ran = await keelson(...args);
  say(`\n$ keelson ${args.join(" ")}\n${ran.err}${ran.out}`);
  return ran;
}

export async function keelsonJson<T>(...args: readonly string[]): Promise<T> {
  const { code, out, err } = await keelson(...args, "--json");
  assert.equal(code, 0, err);
  return JSON.parse(out) as T;
}

/** Starts a command that goes on running, and resolves with the first line that it prints. */
export async function startKeelson(
  ...args: readonly string[]
): Promise<{ readonly child: ChildProcess; readonly line: string }> {
  const child = spawn(process.execPath, [ownModulesFlag, cliMain, ...args], { stdio: ["ignore", "pipe", "inherit"] });
  for await (const line of createInterface(child.stdout)) return { child, line };
  throw new Error(`keelson ${args.join(" ")} ended`);
}

export class Upstream {
  readonly cluster: UpstreamCluster;

  static async start(directory: string, archives: readonly string[], flags: readonly string[] = []): Promise<Upstream> {
    const rules = [{ level: "Metadata", verbs: ["create", "update", "patch", "delete", "deletecollection"] }];
    writeFileSync(
      join(directory, "audit.json"),
      JSON.stringify({ apiVersion: "audit.k8s.io/v1", kind: "Policy", rules }),
    );
    await serveRegistry();
    const images = await ensureImages(join(directory, "images"));
    const cluster = await startUpstream(directory, {
      nodes: 1,
      cgroupRoot: `/${basename(directory)}`,
      imageArchives: [...images.map(({ archive }) => archive), ...archives],
      registryMirror: `http://${machineNetwork(0).gateway}:${registryPort}`,
      hasAddOns: false,
      apiserverFlags: ["--audit-policy-file=audit.json", "--audit-log-path=audit.log", ...flags],
    });
    return new Upstream(cluster);
  }

  private constructor(cluster: UpstreamCluster) {
    this.cluster = cluster;
  }

  path(name: string): string {
    return join(this.cluster.directory, name);
  }

  /** As the administrator. The words are separated by spaces. */
  async kubectl(words: string, input?: string): Promise<string> {
    const { code, out, err } = await runCommand(
      "kubectl",
      words.split(" "),
      { KUBECONFIG: this.cluster.kubeconfig },
      input,
    );
    assert.equal(code, 0, `kubectl ${words}: ${err}`);
    return out.trim();
  }

  apply(...items: readonly object[]): Promise<string> {
    return this.kubectl("apply -f -", JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  }

  /** The path of a kubeconfig whose context `prod` gets a service account's token from a credential plug-in. */
  async kubeconfigOf(namespace: string, account: string): Promise<string> {
    const apiVersion = "client.authentication.k8s.io/v1";
    const status = { token: await this.kubectl(`-n ${namespace} create token ${account}`) };
    const exec = {
      apiVersion,
      command: "echo",
      args: [JSON.stringify({ apiVersion, kind: "ExecCredential", status })],
    };
    const cluster = {
      server: `https://${this.cluster.network.gateway}:6443`,
      "certificate-authority": this.path("tls.crt"),
    };
    const config = {
      contexts: [{ name: "prod", context: { cluster: "prod", user: account, namespace } }],
      clusters: [{ name: "prod", cluster }],
      users: [{ name: account, user: { exec } }],
    };
    writeFileSync(this.path(`${account}.kubeconfig`), JSON.stringify(config));
    return this.path(`${account}.kubeconfig`);
  }

  /** Kills the API server, discards etcd's history, and starts the API server again. */
  async loseHistory(): Promise<void> {
    await this.cluster.programs.kill("kube-apiserver");
    const { out } = await runCommand("etcdctl", ["endpoint", "status", "-w", "json"]);
    const compacted = await runCommand("etcdctl", ["compact", /"revision":(\d+)/.exec(out)?.[1] ?? ""]);
    assert.equal(compacted.code, 0, compacted.err);
    say(`kube-apiserver was killed, and etcd ${compacted.out}`);
    this.cluster.programs.startAgain("kube-apiserver");
    await eventually("the API server", () => this.kubectl("get --raw /readyz"), limitMs);
  }

  stop(): Promise<void> {
    return this.cluster.stop();
  }
}
