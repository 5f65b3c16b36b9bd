// `keelson init`: makes the first machine of a cluster. Each phase can be run alone, and again.
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { type Node, resources } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import type { FlagValues } from "@keelson/process";
import { eventually, put, withAdmin } from "../api/api-access.ts";
import { allowJoining, publishClusterInfo, publishSettings } from "../api/join-objects.ts";
import {
  type JoinToken,
  newJoinToken,
  parseJoinToken,
  textOfToken,
  tokenSecret,
  tokenType,
} from "../api/join-token.ts";
import { newCertificateKey, sharedSecret } from "../api/shared-secrets.ts";
import type { MachineFiles } from "../files.ts";
import { judge, preflight } from "../host/preflight.ts";
import { startService, whatIsMissing } from "../host/service.ts";
import { ensureShared } from "../pki/authorities.ts";
import { authorityHash } from "../pki/authority-hash.ts";
import { ensureKubeconfigs } from "../pki/kubeconfigs.ts";
import { ensureCertificates } from "../pki/machine-certificates.ts";
import { peerUrl } from "../processes/store.ts";
import { readExtraArgs } from "../settings/extra-args.ts";
import type { initFlags } from "../settings/flags.ts";
import { type MachineSettings, saveSettings } from "../settings/machine-settings.ts";
import { machineOf } from "../settings/read-request.ts";

export type InitRequest = {
  readonly files: MachineFiles;
  readonly settings: MachineSettings;
  readonly token: JoinToken;
  readonly tokenTtlMs: number;
  readonly certificateKey: string;
  readonly ignored: readonly string[];
  /** One line per step, for people. */
  readonly say: (phase: string, text: string) => void;
};

/** A busy machine takes its time. */
const readyLimitMs = 180_000;

export function initRequest(
  values: FlagValues<typeof initFlags>,
  files: MachineFiles,
  say: InitRequest["say"],
): InitRequest {
  const machine = machineOf(values, "control-plane");
  const endpoint = values["control-plane-endpoint"];
  const { name, address, apiPort } = machine;
  return {
    files,
    say,
    settings: {
      ...machine,
      cluster: {
        clusterName: values["cluster-name"],
        storeToken: `keelson-${randomBytes(6).toString("hex")}`,
        ...(endpoint === undefined ? {} : { controlPlaneEndpoint: endpoint }),
        podSubnet: values["pod-network-cidr"],
        serviceSubnet: values["service-cidr"],
        dnsDomain: values["service-dns-domain"],
        certSANs: values["apiserver-cert-extra-sans"],
        historyMs: values.history,
        extraArgs: readExtraArgs(values["extra-args"]).cluster,
      },
      apiServers: [`${address}:${apiPort}`],
      store: { initialCluster: `${name}=${peerUrl(address)}`, state: "new" },
    },
    token: values.token === undefined ? newJoinToken() : parseJoinToken(values.token),
    tokenTtlMs: values["token-ttl"],
    certificateKey: values["certificate-key"] ?? newCertificateKey(),
    ignored: values["ignore-preflight-errors"],
  };
}

export type Phase<Request> = {
  readonly name: string;
  readonly help: string;
  readonly run: (request: Request) => Promise<void>;
};

export const initPhases: readonly Phase<InitRequest>[] = [
  {
    name: "preflight",
    help: "look whether this machine can be a part of a cluster",
    run: async ({ files, settings, ignored, say }) => {
      for (const warning of judge(await preflight(files, settings), ignored)) say("preflight", warning);
    },
  },
  {
    name: "certs",
    help: "make authorities, certificates and keys",
    run: async ({ files, settings, say }) => {
      const made = [...(await ensureShared(files)), ...(await ensureCertificates(files, settings))];
      say("certs", made.length === 0 ? "all certificates are there" : `made ${made.join(", ")} in ${files.pki("")}`);
    },
  },
  {
    name: "kubeconfig",
    help: "write the kubeconfig files of the administrator and of each part",
    run: async ({ files, settings, say }) => {
      const made = await ensureKubeconfigs(files, settings);
      if (made.length > 0) say("kubeconfig", `wrote ${made.map((name) => `${name}.conf`).join(", ")}`);
    },
  },
  {
    name: "control-plane",
    help: "start this machine's processes and wait for the API",
    run: async ({ files, settings, say }) => {
      saveSettings(files.settings, settings);
      startService(files);
      say("control-plane", "waiting for the API server");
      await untilApiAnswers(files);
    },
  },
  {
    name: "upload-config",
    help: "publish the cluster's settings for machines that join",
    run: ({ files, settings }) => withAdmin(files, (client) => publishSettings(client, settings.cluster)),
  },
  {
    name: "upload-certs",
    help: "publish, encrypted, what control-plane machines hold in common",
    run: ({ files, certificateKey }) =>
      withAdmin(files, (client) => put(client, resources.secrets, sharedSecret(files, certificateKey))),
  },
  {
    name: "bootstrap-token",
    help: "make a token, and give its holders the right to join",
    run: ({ files, settings, token, tokenTtlMs }) =>
      withAdmin(files, async (client) => {
        const expiresMs = tokenTtlMs === 0 ? undefined : Date.now() + tokenTtlMs;
        await put(client, tokenType, tokenSecret(token, { expiresMs, description: "made by keelson init" }));
        await allowJoining(client);
        await publishClusterInfo(client, `https://${endpointOf(settings)}`, readFileSync(files.pki("ca.crt"), "utf8"));
      }),
  },
  {
    name: "mark-control-plane",
    help: "label and taint the Node of this machine",
    run: ({ files, settings }) => withAdmin(files, (client) => markControlPlane(client, settings.name)),
  },
];

/** Throws AppError `machine.not-ready`, with what does not come up on this machine. */
export async function untilApiAnswers(files: MachineFiles): Promise<void> {
  try {
    await withAdmin(files, (client) =>
      eventually("answer of the API server", readyLimitMs, async () =>
        (await client.get(resources.namespaces, "kube-system")).ok ? true : undefined,
      ),
    );
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    throw new AppError("machine.not-ready", `${error.message}; ${await whatIsMissing(files)}`, { cause: error });
  }
}

/** A node may not give itself this role. */
export async function markControlPlane(client: ApiClient, name: string): Promise<void> {
  const labels = { "node-role.kubernetes.io/control-plane": "" };
  await eventually(`Node ${name}`, readyLimitMs, async () => {
    const marked = await client.patch<Node>(resources.nodes, name, { metadata: { labels } }, { type: "merge" });
    return marked.ok ? true : undefined;
  });
}

/** Where machines that join find the API. */
export function endpointOf({ cluster, address, apiPort }: MachineSettings): string {
  const { controlPlaneEndpoint } = cluster;
  if (controlPlaneEndpoint === undefined) return `${address}:${apiPort}`;
  return /:\d+$/.test(controlPlaneEndpoint) ? controlPlaneEndpoint : `${controlPlaneEndpoint}:${apiPort}`;
}

export type JoinLines = { readonly controlPlane: string; readonly worker: string };

/** What people type on further machines. */
export function joinLines(files: MachineFiles, settings: MachineSettings, token: JoinToken, key: string): JoinLines {
  const hash = authorityHash(readFileSync(files.pki("ca.crt"), "utf8"));
  const worker = `keelson join ${endpointOf(settings)} --token ${textOfToken(token)} --discovery-token-ca-cert-hash ${hash}`;
  return { worker, controlPlane: `${worker} --certificate-key ${key}` };
}
