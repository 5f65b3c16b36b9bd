// The API server, scheduler, controller manager and add-ons of a control-plane machine.
import { apiserverSpec, controllerManagerSpec, ingressSpec, schedulerSpec } from "@keelson/components";
import { keyringFileName } from "@keelson/components/encryption";
import { archivesDirectory } from "@keelson/components/images";
import { frontProxyCommonName } from "@keelson/pki";
import type { ProcessSpec } from "@keelson/supervisor";
import { clientUrl, gatewayPorts, machinePorts, nodeProxyAddress, openAddress } from "../listeners.ts";
import { caFiles, machinePki } from "../pki/shared-keys.ts";
import { isDualStack, nodeIps } from "../settings/subnets.ts";
import { dnsServer } from "./dns.ts";
import { eventLogAccess, instanceOf, type MachineInput } from "./home.ts";
import { logStoreAccess } from "./log-store.ts";

const sshPort = 22;

/** `storeAddresses`: members of the store, this machine's first. */
export function apiserver(input: MachineInput, storeAddresses: readonly string[]): ProcessSpec {
  const pki = machinePki(input.files);
  const { address, apiPort, cluster } = input.settings;
  const [primary] = nodeIps(input.settings);
  return apiserverSpec(instanceOf(input, "apiserver", machinePorts.apiserverHealth), {
    bindAddress: isDualStack(cluster) ? "::" : openAddress(address),
    advertiseAddress: primary,
    secondaryAdvertiseAddress: primary === address ? undefined : address,
    port: apiPort,
    url: `https://${address}:${apiPort}`,
    serviceCidr: cluster.serviceSubnet,
    historyBytes: cluster.historyBytes,
    dnsDomain: cluster.dnsDomain,
    storeUrls: storeAddresses.map(clientUrl),
    followsStoreMembers: true,
    storeTls: pki.tls("store-client"),
    servingTls: pki.tls("apiserver"),
    kubeletTls: pki.tls("kubelet-client"),
    frontProxyTls: { ...pki.tls("front-proxy-client"), commonName: frontProxyCommonName },
    serviceAccountKeys: pki.serviceAccount,
    keyringFile: input.files.pki(keyringFileName),
    disabled: cluster.disabled,
    imageArchiveDir: archivesDirectory(input.files.layout),
    eventLog: eventLogAccess(input, "apiserver"),
    logStore: logStoreAccess(input),
    nodeProxyAddress: nodeProxyAddress(input.settings),
  });
}

export function controlLoops(input: MachineInput): readonly ProcessSpec[] {
  const { files, settings } = input;
  const { certificateFile, keyFile } = caFiles(files, "cluster");
  return [
    schedulerSpec(instanceOf(input, "scheduler", machinePorts.schedulerHealth), {
      nodeProxyAddress: nodeProxyAddress(input.settings),
      kubeconfig: files.kubeconfig("scheduler"),
      eventLog: eventLogAccess(input, "scheduler"),
    }),
    controllerManagerSpec(instanceOf(input, "controller-manager", machinePorts.controllerManagerHealth), {
      nodeProxyAddress: nodeProxyAddress(input.settings),
      kubeconfig: files.kubeconfig("controller-manager"),
      ca: { certFile: certificateFile, keyFile },
      joiningNodes: { podCidr: settings.cluster.podSubnet, serviceCidr: settings.cluster.serviceSubnet },
      disabled: settings.cluster.disabled,
      hasCloudProvider: settings.cluster.cloudProvider !== undefined,
      loadBalancer: {
        addresses: settings.cluster.loadBalancerAddresses ?? [],
        floatingIp: settings.cluster.floatingIp,
        reservedPorts: [...new Set([sshPort, ...Object.values(machinePorts), settings.apiPort])],
      },
      eventLog: eventLogAccess(input, "controller-manager"),
    }),
  ];
}

/** Every control-plane machine runs one of each. */
export function addOns(input: MachineInput): readonly ProcessSpec[] {
  const { files, settings } = input;
  const { address } = settings;
  const addresses = nodeIps(settings);
  return [
    dnsServer(input),
    ingressSpec(instanceOf(input, "ingress", machinePorts.ingressHealth), {
      kubeconfig: files.kubeconfig("ingress"),
      address,
      secondaryAddress: addresses.find((one) => one !== address),
      httpPort: machinePorts.ingressHttp,
      httpsPort: machinePorts.ingressHttps,
      gatewayPortRange: `${gatewayPorts.port}-${gatewayPorts.lastPort}`,
      nodeName: settings.name,
      externalIps: addresses,
      floatingIp: settings.cluster.floatingIp,
      nodeProxyAddress: nodeProxyAddress(settings),
    }),
  ];
}
