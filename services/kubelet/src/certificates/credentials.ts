// Obtains, reloads and renews the kubelet's credentials, as its flags specify.
import { AppError } from "@keelson/base";
import { type ClientConfig, followKubeconfig, type KubeconfigWorld } from "@keelson/control";
import type { OwnNames, Scope } from "@keelson/ports";
import { type LivePair, watchCertificates } from "@keelson/process";
import type { KubeletConfig } from "../config.ts";
import { renewalLookMs, certificateRetryMs } from "../limits.ts";
import { servingTls } from "../serving-tls.ts";
import { ClientIdentity, type IdentityWorld } from "./client-identity.ts";
import { renewalTimes } from "./renewal.ts";
import { ServingCertificate } from "./serving-certificate.ts";

export type CredentialsWorld = IdentityWorld &
  KubeconfigWorld & {
    /** Returns a random number from 0 to 1. */
    readonly chance: () => number;
  };

/** Waits for a certificate if the node has none yet. `serving` is undefined if the kubelet's API is disabled. */
export async function openCredentials(
  world: CredentialsWorld,
  config: KubeletConfig,
  nodeName: string,
): Promise<{ readonly api: ClientConfig; readonly serving: LivePair | undefined }> {
  const { bootstrapKubeconfig, renewsClient, renewsServing } = config.certificates;
  const folder = await certificateDirectory(world, config);
  const files = { kubeconfig: config.kubeconfigFile, bootstrapKubeconfig, certificates: folder };
  const identity = new ClientIdentity(world, files, nodeName);
  if (bootstrapKubeconfig !== undefined) await identity.obtain();
  const api = followKubeconfig(world, config.kubeconfigFile);
  const current = (): string | undefined => api.certificate;
  if (renewsClient)
    keepRenewed(world, { use: "client", current, names: identity.names, renew: () => identity.renew(api) });
  const { certificateFile, clientCaFile } = config.tls;
  const isOwn = certificateFile === undefined && (renewsServing || bootstrapKubeconfig !== undefined);
  let serving: LivePair | undefined;
  if (isOwn) {
    const names = { ...identity.names, dnsNames: [nodeName], addresses: config.nodeIps };
    const own = new ServingCertificate(world, folder, names);
    serving = await own.open(() => (clientCaFile === undefined ? api.ca : world.readFile(clientCaFile)));
    if (renewsServing)
      keepRenewed(world, { use: "server", current: () => own.current(), names, renew: () => own.renew(api) });
  } else serving = servingTls(config.tls, api, world.readFile);
  if (serving !== undefined) watchCertificates({ ...world, certificates: [{ port: "serving", tls: serving }] });
  exportLifetimes(world, { client: current, server: () => serving?.certificate });
  return { api, serving };
}

/** The absolute path of the certificate directory, which is created if it is used. */
async function certificateDirectory(
  { disk, files }: CredentialsWorld,
  { certificates }: KubeletConfig,
): Promise<string> {
  const { bootstrapKubeconfig, folder, renewsClient, renewsServing } = certificates;
  if (bootstrapKubeconfig === undefined && !renewsClient && !renewsServing) return folder;
  await disk.makeDirectory(folder);
  return await files.resolve(folder);
}

function exportLifetimes(
  { certificates, clock, telemetry }: CredentialsWorld,
  uses: Readonly<Record<Renewal["use"], () => string | undefined>>,
): void {
  for (const [use, current] of Object.entries(uses)) {
    const name = `kubelet_certificate_manager_${use}_ttl_seconds`;
    const ttl = telemetry.metrics.gauge(name, `Seconds until the ${use} certificate expires.`);
    telemetry.metrics.onCollect(() => {
      const facts = certificates.read(current() ?? "");
      if (facts !== undefined) ttl.set(Math.floor((facts.endsMs - clock.wallMs()) / 1000));
    });
  }
}

const renewalErrorMetrics = {
  client: "kubelet_certificate_manager_client_expiration_renew_errors",
  server: "kubelet_server_expiration_renew_errors",
} as const;

type Renewal = {
  readonly use: keyof typeof renewalErrorMetrics;
  readonly names: OwnNames;
  readonly current: () => string | undefined;
  readonly renew: () => Promise<void>;
};

function keepRenewed(world: CredentialsWorld, { use, names, current, renew }: Renewal): void {
  const errors = world.telemetry.metrics.counter(renewalErrorMetrics[use], "Failed renewals of the certificate.");
  const { certificates, chance, clock, logger } = world;
  world.scope.run("certificate renewal", async (scope: Scope) => {
    let replaced: string | undefined;
    while (!scope.stopped) {
      const certificate = current();
      const facts = certificate === undefined ? undefined : certificates.read(certificate);
      const isNew = replaced !== undefined && replaced !== certificate;
      const due = renewalTimes(facts, names, { random: chance(), wallMs: clock.wallMs(), isNew });
      const untilMs = clock.monoMs() + due.afterMs;
      const leftMs = (): number => Math.min(due.atWallMs - clock.wallMs(), untilMs - clock.monoMs());
      while (!scope.stopped && leftMs() > 0) await scope.sleep(Math.min(renewalLookMs, leftMs()));
      replaced = certificate;
      if (scope.stopped) return;
      try {
        await renew();
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        errors.add(1);
        logger.log("warn", "failed to renew a certificate", { name: names.commonName, reason: error.message });
      }
      // Wait for the files to be reloaded. This also limits the request rate if the CA omits a requested name.
      await scope.sleep(certificateRetryMs);
    }
  });
}
