// Starts and runs a local cluster from its data directory: identity, certificates, configuration files, the supervised
// processes, the load balancer and the control socket. `keelson up` is a thin wrapper around it.
import { chmodSync, existsSync, mkdirSync, rmSync } from "node:fs";
import type { Server } from "node:net";
import { dirname, join } from "node:path";
import { createNodeClock } from "@keelson/adapters/node";
import { AppError } from "@keelson/base";
import { ensureImages } from "@keelson/images";
import {
  type Backend,
  createSupervisor,
  ensureBundles,
  type Layout,
  layoutOf,
  portIsFree,
  type ProcessState,
  serveControl,
  serveFront,
  type Supervisor,
} from "@keelson/supervisor";
import { certificateProblems, certificateWarnings, keepRenewed } from "@keelson/pki";
import {
  findMetricsDatabase,
  findNatsServer,
  pullProxyEnvironment,
  tellNatsServers,
  watchManifests,
} from "@keelson/components";
import { ensureKeyringFile } from "@keelson/components/encryption";
import { trackerRoutes } from "@keelson/components/problems";
import { certificatesOf, ensureCertificates } from "./certificates.ts";
import { checkExtraArgs } from "./check-extra-args.ts";
import { clearCluster } from "./clear-cluster.ts";
import { type ClusterIdentity, loadIdentity, plannedIdentity, saveIdentity } from "./cluster-file.ts";
import { keepBackedUp } from "./continuous-backup.ts";
import { offerDashboard } from "./dashboard.ts";
import { prepareDataDirectory } from "./data-directory.ts";
import { describeCluster } from "./describe.ts";
import { keyringFileOf } from "./encryption.ts";
import { keepEncrypted } from "./keep-encrypted.ts";
import { ports, portsInUse } from "./layout.ts";
import { writeCloudConfig } from "./local-cloud.ts";
import { keepBridgeForwarded } from "./machines/bridge-forwarding.ts";
import { chooseRuntime } from "./machines/choose-runtime.ts";
import { checkSharedPaths } from "./machines/host-mounts.ts";
import { reachableFromNodes } from "./machines/host-relay.ts";
import { ensureBridge } from "./machines/machine-bridge.ts";
import { createNodeControl } from "./machines/node-control.ts";
import { powerOffAll, powerOnAll, type RealNodes, realNodesOf } from "./machines/real-nodes.ts";
import { stopPods } from "./machines/shut-down.ts";
import type { UpRequest } from "./options.ts";
import { checkSchedulerConfig } from "./scheduler-config.ts";
import { trackLocalProblems } from "./problems.ts";
import { processTable } from "./process-table.ts";
import { relayProcesses } from "./profile/relay.ts";
import { writeNatsConfigs } from "./write-nats-configs.ts";

export type RunningCluster = {
  readonly identity: ClusterIdentity;
  readonly layout: Layout;
  readonly supervisor: Supervisor;
  /** Things the user should know, e.g. that the event log's servers are missing. */
  readonly warnings: readonly string[];
  /** Pods get their grace period, unless `isForced`. A forced call also cuts an earlier one short. */
  stop(isForced?: boolean): Promise<void>;
};

export type StartHooks = {
  /** One line of progress per step. */
  readonly onStep: (step: string) => void;
  /** Called when `POST /down` arrived and everything has stopped. */
  readonly onDown: () => void;
};

/**
 * Starts the cluster of `dataDir` (absolute). Rejects with AppError when a port is busy, the directory belongs to
 * another cluster or a supervisor already runs on it; nothing is left running then.
 */
export async function startCluster(request: UpRequest, dataDir: string, hooks: StartHooks): Promise<RunningCluster> {
  const layout = layoutOf(dataDir);
  const warnings: string[] = [];
  await checkSchedulerConfig(request.cluster.schedulerConfig);
  const identity = plannedIdentity(layout.clusterFile, request, () => {
    const { whySimulated, ...choice } = chooseRuntime(request);
    if (whySimulated !== undefined) warnings.push(`nodes are simulated and run no programs; ${whySimulated}`);
    return choice;
  });
  warnings.push(...(await checkSchedulerConfig(identity.options.schedulerConfig)));
  checkSharedPaths(identity.options.sharedPaths ?? []);
  if (identity.options.showsHostFiles === true && loadIdentity(layout.clusterFile).options.showsHostFiles !== true)
    warnings.push("what pods write to a hostPath now stays on their node; --share-path lets it reach this host");
  await checkExtraArgs(identity, layout, request.cluster.extraArgs);
  const left = await clearCluster(dataDir);
  if (left.length > 0) hooks.onStep(`stopped leftover processes of an earlier run: ${left.join(", ")}`);
  await requireFreePorts(identity);
  warnings.push(...prepareDataDirectory(dataDir));
  saveIdentity(layout.clusterFile, identity);
  for (const directory of [dirname(layout.processesFile), dirname(layout.controlSocket)]) {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    chmodSync(directory, 0o700);
  }
  const certificates = certificatesOf(identity, layout);
  const bundled = ensureBundles();
  const prepared = await prepare(identity, layout, hooks);
  const { natsServer } = prepared;
  warnings.push(...prepared.warnings);
  const nodes = await prepareNodes(identity, layout, request, hooks);
  const { realNodes } = nodes;
  const specs = processTable({
    identity,
    layout,
    natsServer,
    metricsDatabase: findMetricsDatabase(),
    otlpEndpoint: request.otlpEndpoint,
    realNodes,
  }).concat(relayProcesses(identity.options, layout));
  const supervisor = createSupervisor(specs, layout.processesFile);
  const loadBalancer = identity.options.storeOnly
    ? undefined
    : await serveFront(ports.loadBalancer(identity.options), backends(identity, supervisor));
  let expiring: ReturnType<typeof certificateProblems> = [];
  const renewal = keepRenewed(() =>
    ensureCertificates(identity, layout, Date.now()).finally(() => {
      expiring = certificateProblems(certificates, Date.now());
    }),
  );
  const natsFiles = ["nats-server.crt", "nats-server.key", "nats-ca.crt"].map(layout.pki);
  const stopReloading = tellNatsServers(supervisor, natsFiles);
  const forwarding = realNodes === undefined ? undefined : keepBridgeForwarded(realNodes.network);
  const images = realNodes && (await import("./machines/keep-images.ts")).keepImages(realNodes, layout, supervisor);
  const manifests = identity.options.storeOnly
    ? undefined
    : watchManifests({
        folder: join(dataDir, "manifests"),
        machine: undefined,
        clock: createNodeClock(),
        connect: async () => (await import("./admin-client.ts")).adminClient(layout),
      });
  const dashboard = identity.options.storeOnly
    ? undefined
    : await offerDashboard(layout, ports.dashboard(identity.options), (warning) => warnings.push(warning));
  const backup = keepBackedUp(dataDir);
  const encryption = identity.options.storeOnly ? undefined : keepEncrypted(dataDir, supervisor);
  const tracker = trackLocalProblems(layout, supervisor, () => [...backup.problems(), ...expiring]);
  let ended: Promise<void> | undefined;
  const force = new AbortController();
  const end = (isForced: boolean): Promise<void> => {
    if (isForced) force.abort();
    tracker.stop();
    renewal.stop();
    images?.stop();
    encryption?.stop();
    manifests?.stop();
    dashboard?.close();
    stopReloading();
    ended ??= (async () => {
      // Pods may need the API, DNS and the network while they stop.
      await Promise.all((realNodes?.machines ?? []).map((machine) => stopPods(machine, supervisor, force.signal)));
      await Promise.all([backup.stop().then(() => supervisor.stop()), forwarding?.stop()]);
      if (realNodes !== undefined) await powerOffAll(realNodes, force.signal);
    })();
    return ended;
  };
  let stopped: Promise<void> | undefined;
  const stop = (isForced = false): Promise<void> => {
    const ending = end(isForced);
    stopped ??= ending.then(() => {
      for (const relay of nodes.relays) relay.close();
      loadBalancer?.close();
      control.close();
      rmSync(layout.controlSocket, { force: true });
    });
    return stopped;
  };
  const nodeControl = createNodeControl(specs, supervisor, realNodes, (machines) =>
    writeCloudConfig({ identity, layout, realNodes }, machines),
  );
  const control = await serveControl(layout.controlSocket, {
    supervisor,
    describe: () =>
      describeCluster({
        identity,
        layout,
        specs,
        states: supervisor.states(),
        nodes: nodeControl.list(),
        dashboard: dashboard?.url,
        backup: backup.summary(),
        ...(realNodes === undefined ? {} : { sample: realNodes.sample }),
        warnings: [
          ...warnings,
          ...(forwarding?.warnings() ?? []),
          ...(images?.warnings() ?? []),
          ...(manifests?.warnings() ?? []),
          ...(encryption?.warnings() ?? []),
          ...backup.warnings(),
          ...certificateWarnings(certificates, Date.now(), renewal.trouble()),
        ],
      }),
    nodes: nodeControl,
    routes: trackerRoutes(() => tracker),
    down: end,
    exit: () => void stop().then(hooks.onDown),
  });
  await bundled;
  supervisor.start();
  return { identity, layout, supervisor, warnings, stop };
}

type PreparedNodes = { readonly realNodes: RealNodes | undefined; readonly relays: readonly Server[] };

/** Powers on real nodes; simulated ones need nothing. After a failure, nothing of them is left in the kernel. */
async function prepareNodes(
  identity: ClusterIdentity,
  layout: Layout,
  request: UpRequest,
  hooks: StartHooks,
): Promise<PreparedNodes> {
  if (identity.options.runtime !== "containerd") return { realNodes: undefined, relays: [] };
  const images = await ensureImages(layout.data("images"), ["pause", "web"]);
  const realNodes = realNodesOf(identity, layout, images);
  if (realNodes === undefined) return { realNodes, relays: [] };
  const relays: Server[] = [];
  const reachable = async (given: string): Promise<string> => {
    const { url, relay } = await reachableFromNodes(given, realNodes.network);
    if (relay !== undefined) relays.push(relay);
    return url;
  };
  try {
    ensureBridge(realNodes.network);
    const { registryMirror = "" } = identity.options;
    await powerOnAll(realNodes, registryMirror === "" ? undefined : await reachable(registryMirror));
    hooks.onStep(`powered on ${realNodes.machines.length} nodes`);
    const otlpEndpoint = request.otlpEndpoint === undefined ? undefined : await reachable(request.otlpEndpoint);
    const proxyEnvironment = await nodeProxyEnvironment(realNodes, reachable);
    return { realNodes: { ...realNodes, otlpEndpoint, proxyEnvironment }, relays };
  } catch (error) {
    for (const relay of relays) relay.close();
    await powerOffAll(realNodes);
    throw error;
  }
}

/** Returns the host's HTTP proxy settings, with URLs that nodes can reach. */
async function nodeProxyEnvironment(
  { network }: RealNodes,
  reachable: (url: string) => Promise<string>,
): Promise<Record<string, string>> {
  const proxyEnvironment = pullProxyEnvironment(process.env);
  for (const [name, value] of Object.entries(proxyEnvironment)) {
    if (!/^https?_proxy$/i.test(name) || !/^https?:\/\//.test(value) || !URL.canParse(value)) continue;
    proxyEnvironment[name] = await reachable(value);
  }
  // The bridge's address is this host, as loopback is, for which no proxy is used.
  const direct = [proxyEnvironment["NO_PROXY"], network.gateway].filter(Boolean).join(",");
  return { ...proxyEnvironment, NO_PROXY: direct, no_proxy: direct };
}

async function prepare(
  identity: ClusterIdentity,
  layout: Layout,
  hooks: StartHooks,
): Promise<{ natsServer: { binary: string; configFile: (index: number) => string } | undefined; warnings: string[] }> {
  const { options } = identity;
  const fresh = !existsSync(layout.pki("cluster-ca.crt"));
  await ensureCertificates(identity, layout, Date.now());
  if (fresh) hooks.onStep("generated the cluster's certificates");
  if (options.storeOnly) return { natsServer: undefined, warnings: [] };
  // An existing store gets its first key from `keepEncrypted`, which then also erases the plain copies.
  if (!existsSync(layout.data("store-1"))) ensureKeyringFile(keyringFileOf(layout));
  const binary = options.natsServers === 0 ? undefined : findNatsServer();
  if (binary === undefined) {
    const warnings =
      options.natsServers === 0
        ? []
        : [
            "nats-server is not installed: the event log is off and followers use the store's own watch. " +
              "Install it (Debian, Ubuntu: apt-get install nats-server) and run `keelson up` again to switch it on.",
          ];
    return { natsServer: undefined, warnings };
  }
  const configFile = (index: number): string => layout.run(`nats-${index}.conf`);
  writeNatsConfigs(identity, layout, configFile);
  return { natsServer: { binary, configFile }, warnings: [] };
}

function backends(identity: ClusterIdentity, supervisor: Supervisor): Backend[] {
  const { options } = identity;
  return Array.from({ length: options.apiservers }, (_, i) => ({
    port: ports.apiserver(options, i + 1),
    healthy: () =>
      supervisor.states().some((state: ProcessState) => state.name === `apiserver-${i + 1}` && state.ready),
  }));
}

async function requireFreePorts(identity: ClusterIdentity): Promise<void> {
  const busy: string[] = [];
  for (const { port, user } of portsInUse(identity.options)) {
    if (!(await portIsFree(port))) busy.push(`${port} (${user})`);
  }
  if (busy.length === 0) return;
  throw new AppError(
    "net.address-in-use",
    `ports already in use: ${busy.join(", ")}; stop what uses them or start with another --port-base`,
  );
}
