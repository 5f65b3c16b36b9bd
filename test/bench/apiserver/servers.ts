// An API server with a store behind it: ours, or Kubernetes' own with etcd. Both take the same flags.
import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { apiserverNodeFlags, heapFlags } from "@keelson/components";
import { createCa, createSigningKey, issueCertificate, renderKubeconfig } from "@keelson/pki";
import { endProcess } from "../../harness/end-process.ts";
import { cpuSeconds, residentMb } from "../../harness/process-usage.ts";
import { type BenchCluster, type ClusterOptions, startCluster } from "../store/cluster.ts";
import { type ApiClient, type ClientKeys, connect } from "./client.ts";

export type ServerKind = "kubernetes" | "keelson";

export type BenchServer = {
  readonly kind: ServerKind;
  /** Of an administrator. */
  readonly kubeconfig: string;
  readonly client: ApiClient;
  readonly store: BenchCluster;
  /** Of the first member, as is the store's pid. */
  readonly storeUrl: string;
  readonly pids: { readonly server: number; readonly store: number };
  /** CPU seconds of API server and store so far. */
  readonly cpu: () => number;
  /** Resident memory of the API server alone. */
  readonly memoryMb: () => number;
  readonly stop: () => Promise<void>;
};

const readyMs = 120_000;
export const stopMs = 20_000;
const main = new URL("../../../services/apiserver/src/main.ts", import.meta.url).pathname;

/** `more`: flags beside or in place of the usual ones. By default the store has one member, and no TLS. */
export async function startServer(
  kind: ServerKind,
  directory: string,
  portBase: number,
  more: Flags = {},
  { profileTo, members = 1, tls }: Pick<ClusterOptions, "profileTo" | "members" | "tls"> = {},
): Promise<BenchServer> {
  mkdirSync(directory, { recursive: true });
  const store = await startCluster({
    kind: kind === "keelson" ? "keelson" : "etcd",
    directory: join(directory, "store"),
    portBase,
    members,
    profileTo,
    ...(tls && { tls }),
  });
  const port = portBase + 10;
  const keys = await makeKeys(directory, port);
  const storeUrls = store.members.map(({ clientPort }) => `${tls ? "https" : "http"}://127.0.0.1:${clientPort}`);
  const storeTls = tls && { "etcd-cafile": tls.caFile, "etcd-certfile": tls.certFile, "etcd-keyfile": tls.keyFile };
  const flags = render({ ...usualFlags(directory, port, storeUrls), ...storeTls, ...more });
  const profile = profileTo === undefined ? [] : ["--cpu-prof", `--cpu-prof-dir=${profileTo}`];
  const [command, ...args] =
    kind === "keelson"
      ? [process.execPath, ...heapFlags, ...apiserverNodeFlags, ...profile, main, ...flags]
      : ["kube-apiserver", ...flags];
  const log = openSync(join(directory, "apiserver.log"), "a");
  const child = spawn(command as string, args, { stdio: ["ignore", log, log] });
  closeSync(log);
  const stop = async (): Promise<void> => {
    client.close();
    await endProcess(child, "SIGTERM", stopMs);
    await store.stop();
  };
  const client = connect(`https://127.0.0.1:${port}`, keys);
  try {
    await answering(client, child, join(directory, "apiserver.log"));
  } catch (error) {
    await stop();
    throw error;
  }
  const pids = { server: child.pid as number, store: store.members[0]?.pid ?? 0 };
  return {
    kind,
    kubeconfig: join(directory, "kubeconfig"),
    client,
    store,
    storeUrl: storeUrls[0] ?? "",
    pids,
    cpu: () => cpuSeconds(pids.server) + cpuSeconds(pids.store),
    memoryMb: () => residentMb(child.pid as number),
    stop,
  };
}

type Flags = Readonly<Record<string, string | number>>;

export function render(flags: Flags): readonly string[] {
  return Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
}

/** `directory` has the files of `makeKeys`. */
export function usualFlags(directory: string, port: number, storeUrls: readonly string[]): Flags {
  const at = (name: string): string => join(directory, name);
  return {
    "etcd-servers": storeUrls.join(","),
    "bind-address": "127.0.0.1",
    "advertise-address": "127.0.0.1",
    "secure-port": port,
    "tls-cert-file": at("server.crt"),
    "tls-private-key-file": at("server.key"),
    "client-ca-file": at("ca.crt"),
    "service-account-issuer": "https://kubernetes.default.svc",
    "service-account-key-file": at("accounts.pub"),
    "service-account-signing-key-file": at("accounts.key"),
    "service-cluster-ip-range": "10.96.0.0/16",
    "authorization-mode": "RBAC",
    // Nobody makes the accounts that it would ask for.
    "disable-admission-plugins": "ServiceAccount",
  };
}

/** Writes the certificates, the keys and an administrator's `kubeconfig`. */
export async function makeKeys(directory: string, port: number): Promise<ClientKeys> {
  const authority = await createCa("bench");
  const server = await issueCertificate(authority, {
    commonName: "server",
    addresses: ["127.0.0.1"],
    usage: ["server"],
  });
  const admin = await issueCertificate(authority, {
    commonName: "admin",
    organizations: ["system:masters"],
    usage: ["client"],
  });
  const accounts = await createSigningKey();
  const files = {
    "ca.crt": authority.certificate,
    "ca.key": authority.key,
    kubeconfig: renderKubeconfig({
      user: "admin",
      servers: [`https://127.0.0.1:${port}`],
      ca: authority.certificate,
      ...admin,
    }),
    "server.crt": server.certificate,
    "server.key": server.key,
    "accounts.key": accounts.privateKey,
    "accounts.pub": accounts.publicKey,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text, { mode: 0o600 });
  return { ca: authority.certificate, cert: admin.certificate, key: admin.key };
}

/** Waits until the server is ready. Rejects with the end of its log otherwise. */
export async function answering(client: ApiClient, child: ChildProcess, log: string): Promise<void> {
  const until = performance.now() + readyMs;
  while (performance.now() < until && child.exitCode === null) {
    const answer = await client.ask("GET", "/readyz").catch(() => undefined);
    if (answer?.status === 200) return;
    await sleep(100);
  }
  const said = readFileSync(log, "utf8").trim().split("\n").slice(-5).join("\n");
  throw new Error(`the API server does not get ready:\n${said}`);
}
