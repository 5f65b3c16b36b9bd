// `keelson join`: makes this machine a part of a cluster that exists, with the words that `keelson init` printed. Control-plane
// machines become members of store, event log and API; workers get a certificate that says which node they are.
import { existsSync, readFileSync } from "node:fs";
import { resources } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import { issueCertificate, renderKubeconfig } from "@keelson/pki";
import { writeWhole } from "@keelson/adapters/whole-file";
import type { FlagValues } from "@keelson/process";
import { apiWithCertificate, apiWithToken, eventually, refused, withAdmin } from "../api/api-access.ts";
import { configMapName } from "../api/join-objects.ts";
import { type JoinToken, parseJoinToken, textOfToken } from "../api/join-token.ts";
import { hostOf, serversIn } from "../api/server-addresses.ts";
import { openSharedSecret, sharedSecretName } from "../api/shared-secrets.ts";
import type { MachineFiles } from "../files.ts";
import { judge, preflight } from "../host/preflight.ts";
import { startService } from "../host/service.ts";
import { markControlPlane } from "../init/init-cluster.ts";
import { readAuthority } from "../pki/authorities.ts";
import { ensureKubeconfigs, frontUrl } from "../pki/kubeconfigs.ts";
import { ensureCertificates } from "../pki/machine-certificates.ts";
import type { joinFlags } from "../settings/flags.ts";
import { type ClusterSettings, type MachineSettings, saveSettings } from "../settings/machine-settings.ts";
import { machineOf } from "../settings/read-request.ts";
import { admit, awaitVote, type StoreAccess } from "../store/membership.ts";
import { discover, type Discovery } from "./discover.ts";

export type JoinRequest = {
  readonly files: MachineFiles;
  readonly machine: Omit<MachineSettings, "cluster" | "apiServers">;
  readonly endpoint: string;
  readonly token: JoinToken;
  readonly hashes: readonly string[];
  /** Undefined: a worker. */
  readonly certificateKey: string | undefined;
  readonly ignored: readonly string[];
  readonly say: (phase: string, text: string) => void;
};

const readyLimitMs = 180_000;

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
  if (values["control-plane"] && certificateKey === undefined)
    throw new AppError(
      "cli.usage",
      "--control-plane needs --certificate-key: keelson token create --certificate-key prints a new one",
    );
  return {
    files,
    machine: machineOf(values, certificateKey === undefined ? "worker" : "control-plane"),
    endpoint: endpoint.replace(/^https:\/\//, ""),
    token: parseJoinToken(token),
    hashes,
    certificateKey,
    ignored: values["ignore-preflight-errors"],
    say,
  };
}

export async function joinCluster(request: JoinRequest): Promise<MachineSettings> {
  const { files, machine, endpoint, token, certificateKey, say } = request;
  const found = await discover(endpoint, token, request.hashes);
  const asNewcomer = apiWithToken(found.server, found.ca, textOfToken(token));
  try {
    const cluster = await clusterSettings(asNewcomer);
    const settings: MachineSettings = { ...machine, cluster, apiServers: [endpoint] };
    for (const warning of judge(await preflight(files, settings), request.ignored)) say("preflight", warning);
    say("discovery", `found cluster ${cluster.clusterName} at ${endpoint}`);
    if (certificateKey !== undefined) return await joinControlPlane(request, settings, { found, asNewcomer });
    writeWhole(files.pki("ca.crt"), found.ca);
    writeWhole(files.kubeconfig("bootstrap-kubelet"), bootstrapKubeconfig(settings, found.ca, token));
    saveSettings(files.settings, settings);
    startService(files);
    say("kubelet-start", "waiting for the certificate of this node");
    await eventually(`certificate for node ${machine.name}`, readyLimitMs, () =>
      Promise.resolve(existsSync(files.kubeconfig("kubelet")) || undefined),
    );
    return settings;
  } finally {
    asNewcomer.close();
  }
}

/** The kubelet asks for its certificate with it. */
function bootstrapKubeconfig(settings: MachineSettings, ca: string, token: JoinToken): string {
  return renderKubeconfig({
    user: "tls-bootstrap-token-user",
    servers: [frontUrl(settings)],
    ca,
    token: textOfToken(token),
  });
}

type Found = { readonly found: Discovery; readonly asNewcomer: ApiClient };

async function joinControlPlane(
  { files, certificateKey = "", say }: JoinRequest,
  settings: MachineSettings,
  { found, asNewcomer }: Found,
): Promise<MachineSettings> {
  const shared = await asNewcomer.get(resources.secrets, `kube-system/${sharedSecretName}`);
  if (!shared.ok)
    throw refused(
      `the Secret ${sharedSecretName}; keelson token create --certificate-key makes it anew`,
      shared.status,
    );
  openSharedSecret(files, shared.object, certificateKey);
  await ensureCertificates(files, settings);
  await ensureKubeconfigs(files, settings);
  say("certs", "has the keys that control-plane machines share");
  const apiServers = await knownServers(files, found);
  const store = storeAccess(files, apiServers.map(hostOf));
  const initialCluster = await admit(store, settings);
  say("etcd", `joins the store: ${initialCluster}`);
  const whole: MachineSettings = {
    ...settings,
    apiServers: [...new Set([...apiServers, `${settings.address}:${settings.apiPort}`])],
    store: { initialCluster, state: "existing" },
  };
  saveSettings(files.settings, whole);
  startService(files);
  await awaitVote(store, settings);
  say("control-plane", "is a member of the store, waiting for the API server");
  await withAdmin(files, (client) => markControlPlane(client, settings.name));
  return whole;
}

async function clusterSettings(client: ApiClient): Promise<ClusterSettings> {
  const config = await client.get(resources.configmaps, `kube-system/${configMapName}`);
  if (!config.ok) throw refused(`the settings of the cluster`, config.status);
  const text = config.object.data?.["keelson"];
  if (text !== undefined) return JSON.parse(text) as ClusterSettings;
  throw new AppError("machine.other-cluster", "this cluster was not made by keelson init");
}

/** With a certificate for a moment: this machine's own way to the API does not lead anywhere yet. */
async function knownServers(files: MachineFiles, { server, ca }: Discovery): Promise<readonly string[]> {
  const subject = { commonName: "kubernetes-admin", organizations: ["system:masters"], usage: ["client"] } as const;
  const client = apiWithCertificate(server, ca, await issueCertificate(readAuthority(files, "cluster"), subject));
  try {
    return await eventually("list of API servers", readyLimitMs, async () => {
      const endpoints = await client.get(resources.endpoints, "default/kubernetes");
      const found = endpoints.ok ? serversIn(endpoints.object) : [];
      return found.length === 0 ? undefined : found;
    });
  } finally {
    client.close();
  }
}

export function storeAccess(files: MachineFiles, hosts: readonly string[]): StoreAccess {
  const read = (name: string): string => readFileSync(files.pki(name), "utf8");
  return {
    hosts,
    tls: {
      ca: read("etcd/ca.crt"),
      certificate: read("etcd/healthcheck-client.crt"),
      key: read("etcd/healthcheck-client.key"),
    },
  };
}
