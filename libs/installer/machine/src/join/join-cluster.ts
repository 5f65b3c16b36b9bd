// `keelson join` on a real machine: finds the cluster with the words that `keelson init` printed, and gathers what the
// plan in `@keelson/lifecycle` needs. Nothing is written before that plan runs.
import { existsSync, readFileSync, rmSync } from "node:fs";
import { writeWhole } from "@keelson/adapters/whole-file";
import { resources } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiClient, ApiFailure } from "@keelson/control";
import { join, withoutRemovedFlags } from "@keelson/lifecycle";
import { certificatesIn, renderKubeconfig } from "@keelson/pki";
import { disableProblems, partsByKind, readExtraArgs } from "@keelson/components";
import type { FlagValues } from "@keelson/process";
import { removeBootstrapKubeconfig } from "../access/bootstrap-kubeconfig.ts";
import { apiAt, eventually, refused, retrying } from "../api/api-access.ts";
import { configMapName } from "../api/join-objects.ts";
import { type JoinToken, parseJoinToken, textOfToken } from "../api/join-token.ts";
import { serversIn } from "../api/server-addresses.ts";
import { readSharedSecret, sharedSecretName } from "../api/shared-secrets.ts";
import { followKeys } from "../encryption/key-transfer.ts";
import { readPublishedKeys } from "../encryption/published-keys.ts";
import type { MachineFiles } from "../files.ts";
import type { FileContents } from "../flag-files/find-files.ts";
import { withIpv6Address } from "../host/ipv6-address.ts";
import { installWithCheckpoint } from "../lifecycle/checkpoint.ts";
import {
  type ClusterKeys,
  type Credentials,
  credentialsFromKeys,
  credentialsOnDisk,
  installKeys,
} from "../lifecycle/credentials.ts";
import { type LifecycleInputs, lifecyclePorts } from "../lifecycle/lifecycle-ports.ts";
import { machineFacts, otherControlPlanes } from "../lifecycle/machine-facts.ts";
import { authorityHash } from "../pki/authority-hash.ts";
import { frontUrl } from "../pki/kubeconfigs.ts";
import { encryptionFiles } from "../pki/shared-keys.ts";
import type { joinFlags } from "../request/flags.ts";
import { machineOf } from "../request/read-request.ts";
import { storeOnlyMachineOf } from "../request/store-only.ts";
import { fetchClusterFiles } from "../rollout/fetch-files.ts";
import {
  type ClusterSettings,
  findSettings,
  loadSettings,
  type MachineSettings,
} from "../settings/machine-settings.ts";
import { withStoreClient } from "../store/store-client.ts";
import { discover, type Discovery } from "./discover.ts";

const endpointsLimitMs = 30_000;

export type JoinRequest = {
  readonly files: MachineFiles;
  readonly machine: Omit<MachineSettings, "cluster" | "apiServers">;
  readonly endpoint: string;
  readonly token: JoinToken;
  readonly hashes: readonly string[];
  /** Undefined for a worker. */
  readonly certificateKey: string | undefined;
  readonly ignored: readonly string[];
  readonly say: (phase: string, text: string) => void;
};

/** Throws AppError `cli.usage`. */
export function joinRequest(
  values: FlagValues<typeof joinFlags>,
  positional: readonly string[],
  files: MachineFiles,
  say: JoinRequest["say"],
): JoinRequest {
  const [endpoint, ...more] = positional;
  const { token } = values;
  const hashes = values["discovery-token-ca-cert-hash"];
  const certificateKey = values["certificate-key"];
  if (endpoint === undefined || more.length > 0 || token === undefined)
    throw new AppError("cli.usage", "type the line that keelson init printed: keelson join HOST:PORT --token … ");
  if (hashes.length === 0 && !values["discovery-token-unsafe-skip-ca-verification"])
    throw new AppError("cli.usage", "--discovery-token-ca-cert-hash is missing: keelson init printed it");
  const needsKey = (["control-plane", "store-only", "standby"] as const).find((flag) => values[flag]);
  if (needsKey !== undefined && certificateKey === undefined)
    throw new AppError(
      "cli.usage",
      `--${needsKey} needs --certificate-key: keelson token create --certificate-key new prints a new one`,
    );
  const [ofControlPlane] = Object.keys(readExtraArgs(values["extra-args"]).cluster);
  if (ofControlPlane !== undefined)
    throw new AppError(
      "cli.usage",
      `${ofControlPlane} takes its flags from the cluster: join, then run keelson reconfigure`,
    );
  const { disable: disabled } = values;
  const ofCluster = disabled.find((part) => !Object.values<string>(partsByKind).includes(part));
  if (ofCluster !== undefined) {
    const advice = `--disable ${ofCluster} applies to the whole cluster: run keelson reconfigure on the control planes`;
    throw new AppError("cli.usage", disableProblems(disabled)[0] ?? advice);
  }
  const role = certificateKey === undefined ? "worker" : "control-plane";
  const machine = values["store-only"]
    ? storeOnlyMachineOf(values, (text) => say("join", text))
    : machineOf(values, role);
  return {
    files,
    machine: { ...machine, ...(disabled.length > 0 && { disabled }), ...(values.standby && { isStandby: true }) },
    endpoint: endpoint.replace(/^https:\/\//i, "").replace(/\/$/, ""),
    token: parseJoinToken(token),
    hashes,
    certificateKey,
    ignored: values["ignore-preflight-errors"],
    say,
  };
}

type JoinInputs = Pick<LifecycleInputs, "credentials" | "incomingFiles" | "writeCredentials"> & {
  readonly wanted: MachineSettings;
};

/** Resolves when the Node is Ready, or the member of a store-only machine votes. After a failure the machine is as it was. */
export async function joinCluster(request: JoinRequest): Promise<MachineSettings> {
  const { files, ignored, say } = request;
  const inputs = (await resumedInputs(request)) ?? (await discoveredInputs(request));
  await join(lifecyclePorts(files, { ...inputs, ignored, say: (text) => say("join", text) }), inputs.wanted);
  removeBootstrapKubeconfig(files, Date.now());
  return loadSettings(files.settings);
}

/** A member that has data goes on without the API: the quorum may be waiting for its vote, and the token have expired. */
async function resumedInputs({ files, machine, hashes }: JoinRequest): Promise<JoinInputs | undefined> {
  const { settings, memberId } = await machineFacts(files);
  if (settings?.operation?.kind !== "join" || memberId === undefined || !existsSync(files.pki("ca.crt")))
    return undefined;
  const own = certificatesIn(readFileSync(files.pki("ca.crt"), "utf8")).map(authorityHash);
  if (hashes.length > 0 && !hashes.some((hash) => own.includes(hash.toLowerCase()))) return undefined;
  const wanted = withIpv6Address({ ...machine, cluster: settings.cluster, apiServers: settings.apiServers });
  return { wanted, writeCredentials: (whole) => installKeys(files, whole, {}) };
}

async function discoveredInputs(request: JoinRequest): Promise<JoinInputs> {
  const { files, machine, endpoint, token, certificateKey, say } = request;
  const found = await discover(endpoint, token, request.hashes);
  const asNewcomer = { ca: found.ca, token: textOfToken(token) };
  const client = apiAt([found.server], asNewcomer);
  try {
    const cluster = await retrying(() => clusterSettings(client, token, found));
    say("discovery", `found cluster ${cluster.clusterName} at ${endpoint}`);
    if (certificateKey === undefined)
      return {
        wanted: withIpv6Address({ ...machine, cluster, apiServers: [endpoint] }),
        credentials: { ...credentialsOnDisk(files), api: () => asNewcomer },
        writeCredentials: (settings) => Promise.resolve(writeBootstrapCredentials(files, settings, asNewcomer)),
      };
    const shared = await retrying(async () => {
      const secret = await client.get(resources.secrets, `kube-system/${sharedSecretName}`);
      if (!secret.ok) throw missingKeys(secret.status);
      return secret.object;
    });
    const keys = readSharedSecret(shared, certificateKey);
    const credentials = await credentialsFromKeys(files, keys);
    const own = machine.role === "store" || machine.isStandby === true ? [] : [`${machine.address}:${machine.apiPort}`];
    const servers = new Set([...(await apiServers(found, credentials)), ...own]);
    const wanted = withIpv6Address({ ...machine, cluster, apiServers: [...servers] });
    const brought = await clusterFilesFor(request, wanted, { keys, credentials });
    return {
      wanted,
      credentials,
      incomingFiles: () => Promise.resolve(brought),
      writeCredentials: async (settings) => {
        // Keys from an earlier life of the machine may be unknown to the cluster's other API servers.
        for (const name of encryptionFiles) rmSync(files.pki(name), { force: true });
        await installKeys(files, settings, keys);
        if (settings.role !== "store") await installCurrentKeys(files, settings, { keys, credentials });
        for (const line of installWithCheckpoint(files, brought)) say("join", line);
      },
    };
  } finally {
    client.close();
  }
}

/** The cluster may have got a key since the Secret was uploaded. It starts to use none while this join holds its lock. */
function installCurrentKeys(
  files: MachineFiles,
  settings: MachineSettings,
  { keys, credentials }: { readonly keys: ClusterKeys; readonly credentials: Credentials },
): Promise<void> {
  return withStoreClient({ hosts: otherControlPlanes(files, settings), tls: credentials.store() }, async (store) => {
    const { entries } = await retrying(() => readPublishedKeys(store));
    // The entry of a machine that this one replaces has no agent to answer for it.
    const others = entries.filter(({ name }) => name !== settings.name);
    await followKeys(store, files, { others, serviceAccountKey: keys["sa.key"] ?? "" });
  });
}

/** Returns the files that the cluster's flags name, where this machine lacks them or has other copies. */
function clusterFilesFor(
  { files, ignored, say }: JoinRequest,
  wanted: MachineSettings,
  { keys, credentials }: { readonly keys: ClusterKeys; readonly credentials: Credentials },
): Promise<FileContents> {
  const present = findSettings(files.settings);
  return fetchClusterFiles({
    wanted,
    // An interrupted join may have saved the settings without the files.
    present: present?.operation === undefined ? present : undefined,
    access: () => ({
      store: { hosts: otherControlPlanes(files, wanted), tls: credentials.store() },
      clusterCas: keys["ca.crt"] ?? "",
      caKey: keys["ca.key"],
    }),
    ignored,
    say: (text) => say("join", text),
  });
}

/** The kubelet requests its certificate with the token. */
function writeBootstrapCredentials(
  files: MachineFiles,
  settings: MachineSettings,
  { ca, token }: { readonly ca: string; readonly token: string },
): void {
  // One that is left from another cluster would be used instead.
  rmSync(files.kubeconfig("kubelet"), { force: true });
  writeWhole(files.pki("ca.crt"), ca);
  const kubeconfig = { user: "tls-bootstrap-token-user", servers: [frontUrl(settings)], ca, token };
  writeWhole(files.kubeconfig("bootstrap-kubelet"), renderKubeconfig(kubeconfig));
}

async function clusterSettings(client: ApiClient, token: JoinToken, found: Discovery): Promise<ClusterSettings> {
  const config = await client.get(resources.configmaps, `kube-system/${configMapName}`);
  if (!config.ok && config.status.code === 401) {
    const cause = found.knowsTokenId ? "is mistyped after the dot" : "has expired, was deleted or is mistyped";
    const advice = "on a control plane, keelson token create --print-join-command prints a new line";
    throw new AppError("machine.bad-token", `the token ${token.id} ${cause}: ${advice}`);
  }
  if (!config.ok) throw refused("the settings of the cluster", config.status);
  const text = config.object.data?.["keelson"];
  if (text !== undefined) return withoutRemovedFlags(JSON.parse(text) as ClusterSettings);
  throw new AppError("machine.other-cluster", "this cluster was not made by keelson init");
}

function missingKeys(status: ApiFailure): AppError {
  if (status.code !== 404) return refused(`the Secret ${sharedSecretName}`, status);
  const advice = "on a control plane, keelson token create --certificate-key new prints a new line";
  return new AppError("machine.bad-key", `the certificate key has expired: ${advice}`);
}

async function apiServers({ server }: Discovery, credentials: Credentials): Promise<readonly string[]> {
  const client = apiAt([server], credentials.api());
  try {
    return await eventually("list of API servers", endpointsLimitMs, async () => {
      const endpoints = await client.get(resources.endpoints, "default/kubernetes");
      if (!endpoints.ok) throw refused("the list of API servers", endpoints.status);
      const found = serversIn(endpoints.object);
      return found.length === 0 ? undefined : found;
    });
  } finally {
    client.close();
  }
}
