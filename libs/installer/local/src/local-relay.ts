// Turns a local cluster's relay on and off: its NATS server with two users, its ServiceAccount, and its configuration.
import { randomBytes } from "node:crypto";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { writeWhole } from "@keelson/adapters/whole-file";
import { AppError } from "@keelson/base";
import { findNatsServer } from "@keelson/components";
import { askControl, Deadline, type Layout, portIsFree, type ProcessState } from "@keelson/supervisor";
import { loadIdentity } from "./cluster-file.ts";
import { ports } from "./layout.ts";
import { loopback } from "./profile/input.ts";
import { relayFiles } from "./profile/relay.ts";

export type RelaySelection = {
  /** Each is `PLURAL`, `PLURAL.GROUP` or `*`. */
  readonly kinds: readonly string[];
  readonly namespaces: readonly string[];
  readonly labelSelector?: string | undefined;
  readonly showSecrets: boolean;
};

/** These are the defaults of `keelson relay`. */
export const localRelayStream = { stream: "KEELSON", subjects: "keelson.>" } as const;

const account = { namespace: "kube-system", name: "keelson-relay" } as const;
/** This holds both versions of the largest object. */
const payloadBytesMax = 8 * 1024 * 1024;
const readyLimitMs = 60_000;
const pollMs = 200;

/** Throws AppError unless the data directory has a running cluster to which a relay can be added. */
export async function requireRelayHost(layout: Layout): Promise<void> {
  const running = await processesOf(layout);
  const options = existsSync(layout.clusterFile) ? loadIdentity(layout.clusterFile).options : undefined;
  if (options === undefined || options.storeOnly)
    throw new AppError(
      "local.bad-data-dir",
      `${layout.dataDir} is no cluster of keelson up: use keelson relay --nats-servers`,
    );
  if (findNatsServer() === undefined)
    throw new AppError(
      "feed.unavailable",
      "nats-server is not installed (Debian, Ubuntu: apt-get install nats-server)",
    );
  const needed = { "relay-nats": ports.relayNats(options), relay: ports.relayHealth(options) };
  for (const [user, port] of Object.entries(needed))
    if (!running.some(({ name, alive }) => name === user && alive) && !(await portIsFree(port)))
      throw new AppError("net.address-in-use", `port ${port} (${user}) is already in use`);
}

/** Resolves with the consumers' URL when the relay works. Throws AppError `local.not-ready`. */
export async function startLocalRelay(
  layout: Layout,
  { kinds, namespaces, labelSelector, showSecrets }: RelaySelection,
): Promise<string> {
  const address = `${loopback}:${ports.relayNats(loadIdentity(layout.clusterFile).options)}`;
  await askControl(layout.controlSocket, "POST", "/stop/relay");
  const passwords = { relay: ensurePassword(layout, "relay"), consumer: ensurePassword(layout, "consumer") };
  const files = relayFiles(layout);
  writeWhole(files.natsConfig, natsConfig(address, passwords));
  // The manifests folder applies the file again after a restore to a time before it.
  writeWhole(manifestFile(layout), `${JSON.stringify(accountManifest(kinds, showSecrets), null, 2)}\n`);
  const flags = {
    "nats-servers": `nats://relay:${passwords.relay}@${address}`,
    as: `system:serviceaccount:${account.namespace}:${account.name}`,
    kinds,
    ...(namespaces.length > 0 && { namespaces }),
    selector: labelSelector,
    "show-secrets": showSecrets,
  };
  writeWhole(files.relayConfig, `${JSON.stringify(flags, null, 2)}\n`);
  for (const name of ["relay-nats", "relay"]) await askControl(layout.controlSocket, "POST", `/start/${name}`);
  await untilRelaying(layout);
  return `nats://consumer:${passwords.consumer}@${address}`;
}

/** It also works while the cluster is down. */
export async function stopLocalRelay(layout: Layout): Promise<void> {
  loadIdentity(layout.clusterFile);
  try {
    for (const name of ["relay", "relay-nats"]) await askControl(layout.controlSocket, "POST", `/stop/${name}`);
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== "control.not-running") throw error;
  }
  for (const file of [relayFiles(layout).relayConfig, manifestFile(layout)]) rmSync(file, { force: true });
}

function manifestFile({ dataDir }: Layout): string {
  return join(dataDir, "manifests", "keelson-relay.json");
}

function ensurePassword(layout: Layout, user: string): string {
  const file = join(layout.dataDir, "relay", `${user}.password`);
  if (!existsSync(file)) writeWhole(file, `${randomBytes(16).toString("hex")}\n`);
  return readFileSync(file, "utf8").trim();
}

/** NATS reads JSON as its configuration. The relay's permissions are those that the manual lists. */
function natsConfig(address: string, passwords: { readonly relay: string; readonly consumer: string }): string {
  const { stream, subjects } = localRelayStream;
  const reading = [`$JS.API.STREAM.INFO.${stream}`, `$JS.API.STREAM.MSG.GET.${stream}`];
  const consuming = ["INFO", "STREAM.NAMES", "STREAM.LIST", "CONSUMER.>"].map((call) => `$JS.API.${call}`);
  const relay = { publish: [...reading, `$JS.API.STREAM.CREATE.${stream}`, subjects], subscribe: ["_INBOX_relay.>"] };
  const consumer = {
    publish: [...reading, ...consuming, "$JS.ACK.>", "$JS.FC.>"],
    subscribe: { deny: relay.subscribe },
  };
  const users = [
    { user: "relay", password: passwords.relay, permissions: relay },
    { user: "consumer", password: passwords.consumer, permissions: consumer },
  ];
  return `${JSON.stringify({ listen: address, max_payload: payloadBytesMax, authorization: { users } }, null, 2)}\n`;
}

function accountManifest(kinds: readonly string[], showSecrets: boolean): object {
  const rbac = "rbac.authorization.k8s.io";
  const { name } = account;
  const rules = kinds.map((kind) => {
    const [resource, ...group] = kind.split(".");
    return { apiGroups: [kind === "*" ? "*" : group.join(".")], resources: [resource], verbs: ["list"] };
  });
  // The event of a change has the Secret's earlier values.
  if (showSecrets) rules.push({ apiGroups: ["history.keelson.io"], resources: ["oldsecrets"], verbs: ["reveal"] });
  const binding = {
    roleRef: { apiGroup: rbac, kind: "ClusterRole", name },
    subjects: [{ kind: "ServiceAccount", ...account }],
  };
  const items = [
    { apiVersion: "v1", kind: "ServiceAccount", metadata: account },
    { apiVersion: `${rbac}/v1`, kind: "ClusterRole", metadata: { name }, rules },
    { apiVersion: `${rbac}/v1`, kind: "ClusterRoleBinding", metadata: { name }, ...binding },
  ];
  return { apiVersion: "v1", kind: "List", items };
}

async function processesOf(layout: Layout): Promise<readonly ProcessState[]> {
  return (await askControl(layout.controlSocket, "GET", "/processes")) as readonly ProcessState[];
}

async function untilRelaying(layout: Layout): Promise<void> {
  for (const deadline = new Deadline(readyLimitMs); ; await sleep(pollMs)) {
    const relay = (await processesOf(layout)).find(({ name }) => name === "relay");
    if (relay?.ready === true) return;
    if (deadline.hasPassed([]))
      throw new AppError("local.not-ready", `the relay is not ready, and keeps trying: see ${layout.log("relay")}`);
  }
}
