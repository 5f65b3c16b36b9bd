// The control plane of a local cluster: several processes of each component, on loopback ports.
import {
  apiserverSpec,
  cloudControllerManagerSpec,
  controllerManagerSpec,
  natsSpec,
  schedulerSpec,
  storeSpec,
} from "@keelson/components";
import { dataDirLayout, frontProxyCommonName, pkiFiles } from "@keelson/pki";
import type { ProcessSpec } from "@keelson/supervisor";
import { localDnsDomain, storeClientUrl, storeClientUrls, storePeerUrl } from "../cluster-addresses.ts";
import { keyringFileOf } from "../encryption.ts";
import { ports } from "../layout.ts";
import { cloudConfigFile } from "../local-cloud.ts";
import { perFamily } from "../machines/machine-network.ts";
import { historySettingsOf } from "../options.ts";
import { eventLogAccess, kubeconfigOf, loopback, numbered, onLoopback, type ProfileInput } from "./input.ts";
import { logStoreAccess } from "./log-store.ts";
import { withRareRenewals } from "./rare-renewals.ts";

export function natsServers(input: ProfileInput): readonly ProcessSpec[] {
  const { natsServer } = input;
  const { options } = input.identity;
  if (natsServer === undefined) return [];
  return numbered(options.natsServers, (index) =>
    natsSpec(onLoopback(input, `nats-${index}`, ports.natsMonitor(options, index)), {
      binary: natsServer.binary,
      configFile: natsServer.configFile(index),
      address: `${loopback}:${ports.natsClient(options, index)}`,
      hasJetStream: true,
    }),
  );
}

export function storeMember(input: ProfileInput, index: number): ProcessSpec {
  const { options, token } = input.identity;
  const pki = pkiFiles(dataDirLayout, input.layout.pki);
  const name = `store-${index}`;
  const members = numbered(options.storeMembers, (i) => `store-${i}=${storePeerUrl(options, i)}`).join(",");
  return storeSpec(onLoopback(input, name, ports.storeMetrics(options, index)), {
    memberName: name,
    dataDir: input.layout.data(name),
    clientUrl: storeClientUrl(options, index),
    listenClientUrls: [storeClientUrl(options, index)],
    peerUrl: storePeerUrl(options, index),
    initialCluster: { members, state: "new", token },
    ...(options.storeOnly ? { historyMs: undefined } : historySettingsOf(options)),
    clientTls: options.insecureStore ? undefined : pki.tls("store-server"),
    peerTls: options.insecureStore ? undefined : pki.tls("store-peer"),
    eventLog: eventLogAccess(input, "store"),
  });
}

export function apiserver(input: ProfileInput, index: number): ProcessSpec {
  const { options } = input.identity;
  const pki = pkiFiles(dataDirLayout, input.layout.pki);
  const network = input.realNodes?.network;
  const port = ports.apiserver(options, index);
  const spec = apiserverSpec(onLoopback(input, `apiserver-${index}`, ports.apiserverHealth(options, index)), {
    bindAddress: loopback,
    extraBindAddresses: network?.families.map(({ gateway }) => gateway) ?? [],
    advertiseAddress: network?.families[0].gateway,
    port,
    url: `https://${loopback}:${port}`,
    serviceCidr: network === undefined ? "10.96.0.0/16" : perFamily(network, ({ serviceCidr }) => serviceCidr),
    dnsDomain: localDnsDomain,
    storeUrls: storeClientUrls(options),
    historyBytes: options.historyBytes,
    storeTls: options.insecureStore ? undefined : pki.tls("store-client"),
    servingTls: pki.tls("apiserver"),
    kubeletTls: pki.tls("kubelet-client"),
    frontProxyTls: { ...pki.tls("front-proxy-client"), commonName: frontProxyCommonName },
    serviceAccountKeys: pki.serviceAccount,
    keyringFile: keyringFileOf(input.layout),
    disabled: options.disabled,
    eventLog: eventLogAccess(input, "apiserver"),
    logStore: logStoreAccess(input),
  });
  return { ...spec, isOnlyBackend: options.apiservers === 1 };
}

export function scheduler(input: ProfileInput, index: number): ProcessSpec {
  const healthPort = ports.schedulerHealth(input.identity.options, index);
  const spec = schedulerSpec(onLoopback(input, `scheduler-${index}`, healthPort), {
    kubeconfig: kubeconfigOf(input, "scheduler"),
    configFile: input.identity.options.schedulerConfig,
    deschedulerIntervalMs: input.identity.options.deschedulerIntervalMs,
    eventLog: eventLogAccess(input, "scheduler"),
  });
  const { schedulers, schedulerConfig, extraArgs } = input.identity.options;
  // The file may have timings of its own, which flags would override.
  return schedulers === 1 && schedulerConfig === undefined ? withRareRenewals(spec, extraArgs) : spec;
}

export function controllerManager(input: ProfileInput, index: number): ProcessSpec {
  const healthPort = ports.controllerManagerHealth(input.identity.options, index);
  const { certificateFile, keyFile } = pkiFiles(dataDirLayout, input.layout.pki).ca("cluster");
  const { disabled } = input.identity.options;
  // It is our proxy that announces a pool. Simulated nodes have no address to offer, which an Event then says.
  const pool = disabled?.includes("proxy") === true ? undefined : input.realNodes?.network.families;
  const spec = controllerManagerSpec(onLoopback(input, `controller-manager-${index}`, healthPort), {
    kubeconfig: kubeconfigOf(input, "controller-manager"),
    ca: { certFile: certificateFile, keyFile },
    loadBalancer: { addresses: pool?.map(({ loadBalancerRange }) => loadBalancerRange) ?? ["nodes"] },
    disabled,
    hasCloudProvider: input.identity.options.cloudProvider !== undefined,
    eventLog: eventLogAccess(input, "controller-manager"),
  });
  const { controllerManagers, extraArgs } = input.identity.options;
  return controllerManagers === 1 ? withRareRenewals(spec, extraArgs) : spec;
}

/** None unless the cluster has the cloud provider `local`. */
export function cloudControllerManagers(input: ProfileInput): readonly ProcessSpec[] {
  const { options } = input.identity;
  if (options.cloudProvider !== "local") return [];
  const instance = onLoopback(input, "cloud-controller-manager-1", ports.cloudControllerManagerHealth(options));
  const spec = cloudControllerManagerSpec(instance, {
    kubeconfig: kubeconfigOf(input, "cloud-controller-manager"),
    cloudConfig: cloudConfigFile(input.layout),
    podCidrs: input.realNodes === undefined ? [] : [input.realNodes.network.podCidr],
    hasLoadBalancers: !(options.disabled ?? []).some((part) => part === "load-balancer" || part === "proxy"),
  });
  return [spec];
}
