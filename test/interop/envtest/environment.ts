// Starts the etcd and kube-apiserver of a KUBEBUILDER_ASSETS folder the way controller-runtime's envtest does: it reads
// the help of each, passes the same flags, and polls the same health checks at the same interval.
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { createNodeHttpClient } from "@keelson/adapters/http";
import { createNodeClock } from "@keelson/adapters/node";
import { AppError } from "@keelson/base";
import { type ApiClient, type ClientConfig, createApiClient } from "@keelson/control";
import { createCa, issueCertificate } from "@keelson/pki";
import { temporaryDirectory } from "../../e2e/local-cluster.ts";
import { endProcess } from "../../harness/end-process.ts";
import { freePorts } from "../../harness/free-ports.ts";

export type Environment = {
  readonly server: string;
  /** As an administrator. */
  readonly client: ApiClient;
  readonly config: ClientConfig;
  /** Of etcd and kube-apiserver. */
  readonly pids: readonly number[];
  /** From the first run of a program until /healthz succeeded. */
  readonly readyMs: number;
  /** Resolves with the programs' exit codes. */
  readonly stop: () => Promise<readonly (number | null)[]>;
};

export type EnvironmentOptions = {
  readonly flags?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
};

const pollMs = 100;
const pollsMax = 1_200;
const stopMs = 20_000;

export async function startEnvironment(assets: string, options: EnvironmentOptions = {}): Promise<Environment> {
  const directory = temporaryDirectory("envtest");
  const file = (name: string): string => join(directory, name);
  const credentials = await writeCertificates(file);
  const [clientPort, peerPort, securePort] = await freePorts(3);
  const [store, server] = [`http://127.0.0.1:${clientPort}`, `https://127.0.0.1:${securePort}`];
  const children: ChildProcess[] = [];
  const stop = async (): Promise<readonly (number | null)[]> => {
    for (const child of children.toReversed()) await endProcess(child, "SIGTERM", stopMs);
    rmSync(directory, { recursive: true, force: true });
    return children.map(({ exitCode }) => exitCode);
  };
  const takes = async (program: string, flag: string): Promise<boolean> => {
    const { stdout, stderr } = await promisify(execFile)(join(assets, program), ["--help"]);
    return new RegExp(String.raw`^\s*--${flag}\b`, "m").test(stdout + stderr);
  };
  const start = (program: string, flags: readonly string[], health: URL): Promise<void> => {
    const env = { ...process.env, ...options.env };
    const child = spawn(join(assets, program), flags, { env, stdio: ["ignore", "ignore", "pipe"] });
    children.push(child);
    return untilHealthy(child, health);
  };
  try {
    mkdirSync(file("data"), { mode: 0o700 });
    const began = performance.now();
    const storeFlags = [
      `--advertise-client-urls=${store}`,
      `--data-dir=${file("data")}`,
      `--listen-client-urls=${store}`,
      `--listen-peer-urls=http://127.0.0.1:${peerPort}`,
      ...((await takes("etcd", "unsafe-no-fsync")) ? ["--unsafe-no-fsync=true"] : []),
    ];
    await start("etcd", storeFlags, new URL("/health", store));
    const serverFlags = [
      "--allow-privileged=true",
      "--authorization-mode=RBAC",
      "--bind-address=127.0.0.1",
      `--cert-dir=${directory}`,
      `--client-ca-file=${file("client-ca.crt")}`,
      "--disable-admission-plugins=ServiceAccount",
      `--etcd-servers=${store}`,
      ...((await takes("kube-apiserver", "insecure-port")) ? ["--insecure-port=0"] : []),
      `--secure-port=${securePort}`,
      `--service-account-issuer=${server}/`,
      `--service-account-key-file=${file("sa-signer.crt")}`,
      `--service-account-signing-key-file=${file("sa-signer.key")}`,
      "--service-cluster-ip-range=10.0.0.0/24",
    ];
    await start("kube-apiserver", [...serverFlags, ...(options.flags ?? [])], new URL("/healthz", server));
    const readyMs = performance.now() - began;
    const config = { ...credentials, servers: [server], token: undefined, namespace: "default" };
    const client = createApiClient({
      http: createNodeHttpClient(),
      clock: createNodeClock(),
      config,
      userAgent: "suite",
    });
    const pids = children.map(({ pid = 0 }) => pid);
    return { server, client, config, pids, readyMs, stop: () => (client.close(), stop()) };
  } catch (error) {
    await stop();
    throw error;
  }
}

/** Returns what a client needs. As in envtest, the serving certificate's CA is in no file. */
async function writeCertificates(file: (name: string) => string) {
  const [serverCa, clientCa, signer] = await Promise.all([createCa("server"), createCa("client"), createCa("signer")]);
  const serving = await issueCertificate(serverCa, {
    commonName: "localhost",
    addresses: ["127.0.0.1"],
    usage: ["server"],
  });
  const admin = await issueCertificate(clientCa, {
    commonName: "admin",
    organizations: ["system:masters"],
    usage: ["client"],
  });
  writeFileSync(file("apiserver.crt"), serving.certificate);
  writeFileSync(file("apiserver.key"), serving.key);
  writeFileSync(file("sa-signer.crt"), signer.certificate);
  writeFileSync(file("sa-signer.key"), signer.key);
  writeFileSync(file("client-ca.crt"), clientCa.certificate);
  return { ...admin, ca: serverCa.certificate };
}

async function untilHealthy(child: ChildProcess, health: URL): Promise<void> {
  let log = "";
  let hasEnded = false;
  child.stderr?.setEncoding("utf8").on("data", (text: string) => (log = (log + text).slice(-4_000)));
  child.once("close", () => (hasEnded = true));
  const origin = createNodeHttpClient().origin(health.origin, { isUnverified: true });
  try {
    for (let poll = 0; poll < pollsMax; poll++) {
      const response = await origin.request({ method: "GET", target: health.pathname }).catch((error: unknown) => {
        if (!(error instanceof AppError)) throw error; // otherwise it does not listen yet
      });
      response?.cancel();
      if (response?.status === 200) return;
      if (hasEnded) break;
      await sleep(pollMs);
    }
    throw new Error(`${child.spawnfile} did not become healthy:\n${log}`);
  } finally {
    origin.close();
  }
}
