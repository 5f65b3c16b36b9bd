// `keelson init`: sets up the first machine of a cluster. Each phase is idempotent and can be run alone.
import { readFileSync } from "node:fs";
import { readExtraArgs } from "@keelson/components";
import type { ApiClient } from "@keelson/control";
import { clusterIdOf, type LifecyclePorts, type Operation, rollBack, runPlan, withRollback } from "@keelson/lifecycle";
import type { FlagValues } from "@keelson/process";
import { put, retrying, withAdmin } from "../api/api-access.ts";
import { allowJoining, publishClusterInfo, publishSettings } from "../api/join-objects.ts";
import {
  type JoinToken,
  newJoinToken,
  parseJoinToken,
  textOfToken,
  tokenSecret,
  tokenType,
} from "../api/join-token.ts";
import { ownEndpointOf, sharedEndpointOf } from "../api/server-addresses.ts";
import { newCertificateKey, uploadCerts } from "../api/shared-secrets.ts";
import { grantAdmins } from "../credentials/grant-admins.ts";
import { allowNewCluster, forbidNewCluster } from "../data-directory/store-start.ts";
import type { MachineFiles } from "../files.ts";
import { withIpv6Address } from "../host/ipv6-address.ts";
import { labelControlPlane } from "../lifecycle/api-steps.ts";
import { lifecyclePorts, newStoreToken } from "../lifecycle/lifecycle-ports.ts";
import { reportingWait } from "../lifecycle/still-waiting.ts";
import { peerUrl } from "../listeners.ts";
import { authorityHash } from "../pki/authority-hash.ts";
import { ensureKubeconfigs } from "../pki/kubeconfigs.ts";
import { ensureCertificates } from "../pki/machine-certificates.ts";
import { ensureEncryptionFiles, ensureShared } from "../pki/shared-keys.ts";
import { checkClusterSettings, checkedHistory } from "../request/check-settings.ts";
import type { initFlags } from "../request/flags.ts";
import { machineOf } from "../request/read-request.ts";
import { findSettings, type MachineSettings } from "../settings/machine-settings.ts";

export type InitRequest = {
  readonly files: MachineFiles;
  readonly settings: MachineSettings;
  readonly token: JoinToken;
  readonly tokenTtlMs: number;
  readonly certificateKey: string;
  readonly ignored: readonly string[];
  /** Prints one line of progress per step. */
  readonly say: (phase: string, text: string) => void;
};

const checkpoint = "before-init";

export function initRequest(
  values: FlagValues<typeof initFlags>,
  files: MachineFiles,
  say: InitRequest["say"],
): InitRequest {
  const machine = machineOf(values, "control-plane");
  const endpoint = values["control-plane-endpoint"];
  const floatingIp = values["floating-ip"];
  const { name, address, apiPort } = machine;
  // A phase that is run alone or repeated keeps the existing cluster's identity.
  const present = findSettings(files.settings)?.cluster;
  const storeToken = present?.storeToken ?? newStoreToken();
  const request: InitRequest = {
    files,
    say,
    settings: withIpv6Address({
      ...machine,
      cluster: {
        clusterName: values["cluster-name"],
        id: present === undefined ? storeToken : clusterIdOf(present),
        storeToken,
        ...(present?.generation === undefined ? {} : { generation: present.generation }),
        ...(floatingIp === undefined ? {} : { floatingIp }),
        ...(endpoint === undefined ? {} : { controlPlaneEndpoint: endpoint }),
        loadBalancerAddresses: values["load-balancer-addresses"],
        disabled: values.disable,
        ...(values["cloud-provider"] === "external" && { cloudProvider: "external" }),
        ...(values["pod-encryption"] === "wireguard" && { podEncryption: "wireguard" }),
        podSubnet: values["pod-network-cidr"],
        serviceSubnet: values["service-cidr"],
        dnsDomain: values["service-dns-domain"],
        certSANs: values["apiserver-cert-extra-sans"],
        ...checkedHistory(values),
        extraArgs: readExtraArgs(values["extra-args"]).cluster,
      },
      apiServers: [`${address}:${apiPort}`],
      store: { initialCluster: `${name}=${peerUrl(address)}`, state: "new" },
    }),
    token: values.token === undefined ? newJoinToken() : parseJoinToken(values.token),
    tokenTtlMs: values["token-ttl"],
    certificateKey: values["certificate-key"] ?? newCertificateKey(),
    ignored: values["ignore-preflight-errors"],
  };
  checkClusterSettings(request.settings.cluster);
  return request;
}

export type Phase<Request> = {
  readonly name: string;
  readonly help: string;
  readonly run: (request: Request) => Promise<void>;
};

export const initPhases: readonly Phase<InitRequest>[] = [
  {
    name: "preflight",
    help: "run the preflight checks",
    run: (request) => {
      const isResumed = findSettings(request.files.settings)?.operation?.kind === "init";
      return portsOf(request, "preflight").preflight(request.settings, isResumed);
    },
  },
  {
    name: "certs",
    help: "generate the CAs, certificates and keys",
    run: async ({ files, settings, say }) => {
      const made = [...(await ensureShared(files)), ...(await ensureCertificates(files, settings))];
      say(
        "certs",
        made.length === 0 ? "all certificates already exist" : `generated ${made.join(", ")} in ${files.pki("")}`,
      );
    },
  },
  {
    name: "kubeconfig",
    help: "write the kubeconfig files for the administrator and the components",
    run: async ({ files, settings, say }) => {
      const made = await ensureKubeconfigs(files, settings);
      if (made.length > 0) say("kubeconfig", `wrote ${made.map((name) => `${name}.conf`).join(", ")}`);
    },
  },
  {
    name: "control-plane",
    help: "start this machine's processes and wait for the API server",
    run: async (request) => {
      const { perform } = portsOf(request, "control-plane");
      // Not in `certs`, which a user with an external CA skips. In a cluster that runs, the agents agree on the keys.
      const present = findSettings(request.files.settings);
      if (present === undefined || present.operation?.kind === "init") {
        ensureEncryptionFiles(request.files);
        allowNewCluster(request.files);
      }
      await perform({ kind: "save-settings", settings: request.settings });
      await perform({ kind: "start" });
      await perform({ kind: "await-api" });
      forbidNewCluster(request.files);
      await asAdmin(request, "control-plane", (client) => grantAdmins(client, request.files));
    },
  },
  {
    name: "upload-config",
    help: "upload the cluster settings for joining machines",
    run: (request) => asAdmin(request, "upload-config", (client) => publishSettings(client, request.settings.cluster)),
  },
  {
    name: "upload-certs",
    help: "upload the shared CAs and keys, encrypted, for joining control planes",
    run: (request) =>
      asAdmin(request, "upload-certs", (client) =>
        uploadCerts(client, request.files, request.certificateKey, Date.now()),
      ),
  },
  {
    name: "bootstrap-token",
    help: "create a bootstrap token and the RBAC rules for joining",
    run: (request) =>
      asAdmin(request, "bootstrap-token", async (client) => {
        const { files, settings, token, tokenTtlMs } = request;
        const expiresMs = tokenTtlMs === 0 ? undefined : Date.now() + tokenTtlMs;
        await put(client, tokenType, tokenSecret(token, { expiresMs, description: "created by keelson init" }));
        await allowJoining(client);
        await publishClusterInfo(client, `https://${endpointOf(settings)}`, readFileSync(files.pki("ca.crt"), "utf8"));
      }),
  },
  {
    name: "mark-control-plane",
    help: "label and taint this machine's Node",
    run: (request) =>
      asAdmin(request, "mark-control-plane", (client) => labelControlPlane(client, request.settings.name)),
  },
  {
    name: "wait-node",
    help: "wait until this machine's Node is Ready",
    run: (request) => portsOf(request, "wait-node").perform({ kind: "await-node-ready", name: request.settings.name }),
  },
];

function asAdmin({ files, say }: InitRequest, phase: string, use: (client: ApiClient) => Promise<void>): Promise<void> {
  const wait = { files, what: "waiting for the API server", say: (text: string) => say(phase, text) };
  return reportingWait(
    wait,
    retrying(() => withAdmin(files, use)),
  );
}

function portsOf({ files, ignored, say }: InitRequest, phase: string): LifecyclePorts {
  return lifecyclePorts(files, { ignored, say: (text) => say(phase, text) });
}

/** Runs `phases` as one command: it is rolled back when one fails, and can be rerun after an interruption. */
export async function initCluster(request: InitRequest, phases: readonly Phase<InitRequest>[]): Promise<void> {
  const { files, settings } = request;
  await phases.find(({ name }) => name === "preflight")?.run(request);
  const changes = phases.filter(({ name }) => name !== "preflight");
  const ports = portsOf(request, "init");
  const present = findSettings(files.settings);
  // Where the checks were overridden on a machine that is in a cluster, a failure must not remove that cluster.
  if (present !== undefined && present.operation?.kind !== "init") {
    for (const phase of changes) await phase.run(request);
    return;
  }
  const operation: Operation = { kind: "init", run: "everything", checkpoint };
  // Processes from an interrupted attempt may have different settings.
  const before = present === undefined ? [] : rollBack(present, operation);
  await runPlan(ports, { steps: [...before, { kind: "checkpoint", name: checkpoint }] });
  await withRollback(ports, rollBack(settings, operation), async () => {
    await ports.perform({
      kind: "save-settings",
      settings: { ...settings, operation: { ...operation, run: "nothing" } },
    });
    for (const phase of changes) await phase.run({ ...request, settings: { ...settings, operation } });
    await ports.perform({ kind: "save-settings", settings });
  });
  await ports.perform({ kind: "discard-checkpoint", name: checkpoint });
}

export type Invitation = Pick<InitRequest, "files" | "settings" | "token" | "tokenTtlMs" | "certificateKey">;

/** Publishes everything that other machines need to join. */
export async function publishJoinObjects(invitation: Invitation): Promise<void> {
  const names = ["upload-config", "upload-certs", "bootstrap-token"];
  const request = { ...invitation, ignored: [], say: (): void => undefined };
  for (const phase of initPhases) if (names.includes(phase.name)) await phase.run(request);
}

/** Where machines that join find the API. */
function endpointOf(settings: MachineSettings): string {
  return sharedEndpointOf(settings) ?? ownEndpointOf(settings);
}

export type JoinLines = { readonly controlPlane: string; readonly worker: string };

/** The join commands for other machines. */
export function joinLines(files: MachineFiles, settings: MachineSettings, token: JoinToken, key: string): JoinLines {
  const hash = authorityHash(readFileSync(files.pki("ca.crt"), "utf8"));
  const worker = `keelson join ${endpointOf(settings)} --token ${textOfToken(token)} --discovery-token-ca-cert-hash ${hash}`;
  return { worker, controlPlane: `${worker} --certificate-key ${key}` };
}
