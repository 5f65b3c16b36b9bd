// The certificates of a control-plane machine that are in files, with the names that its settings give them.
import { type ManagedCertificate, renewDue } from "@keelson/pki";
import type { MachineFiles } from "../files.ts";
import { isLoopback } from "../listeners.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { firstAddress, nodeIps } from "../settings/subnets.ts";
import { machinePki } from "./shared-keys.ts";

export function certificatesInFiles(files: MachineFiles, settings: MachineSettings): readonly ManagedCertificate[] {
  const { name, address, cluster } = settings;
  const { controlPlaneEndpoint, floatingIp } = cluster;
  return machinePki(files).certificates({
    hostName: name,
    hostSans: [name, "localhost", ...loopbackAddresses(address), ...nodeIps(settings)],
    apiserverSans: [
      firstAddress(cluster.serviceSubnet),
      ...cluster.certSANs,
      ...(controlPlaneEndpoint === undefined ? [] : [splitEndpoint(controlPlaneEndpoint).host]),
      ...(floatingIp === undefined ? [] : [floatingIp]),
    ],
    dnsDomain: cluster.dnsDomain,
  });
}

/** Issues the certificates that are missing, due or for other names. Returns their names. */
export function ensureCertificates(
  files: MachineFiles,
  settings: MachineSettings,
  nowMs = Date.now(),
): Promise<readonly string[]> {
  return renewDue({ authorities: [], held: certificatesInFiles(files, settings) }, nowMs);
}

/** Test machines share the loopback interface, and each one's load balancer serves all API servers. */
export function loopbackAddresses(address: string): readonly string[] {
  if (!isLoopback(address)) return ["127.0.0.1", "::1"];
  const network = address.slice(0, address.lastIndexOf("."));
  return Array.from({ length: 16 }, (_, i) => `${network}.${i + 1}`);
}

/** Of `host`, `host:port`, `[v6]:port` or a bare IPv6 address. */
export function splitEndpoint(endpoint: string): { readonly host: string; readonly port: string | undefined } {
  const [, bracketed, plain, port] = /^(?:\[(.*)\]|([^:]*))(?::(\d+))?$/.exec(endpoint) ?? [];
  return { host: bracketed ?? plain ?? endpoint, port };
}
