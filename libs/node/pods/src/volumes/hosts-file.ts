// The `/etc/hosts` that kubelets keep for a pod, byte for byte as upstream writes it.
import type { HostAlias, Pod } from "@keelson/api";
import { podDomain, podHostname } from "../config/pod-hostname.ts";

export type HostsFileInput = {
  readonly pod: Pod;
  readonly ips: readonly string[];
  readonly clusterDomain: string;
  /** The node's own file, which pods on its network see. */
  readonly nodeHosts: string;
};

export function hostsFile({ pod, ips, clusterDomain, nodeHosts }: HostsFileInput): string {
  const aliases = aliasLines(pod.spec?.hostAliases ?? []);
  if (pod.spec?.hostNetwork === true) return `# Kubernetes-managed hosts file (host network).\n${nodeHosts}${aliases}`;
  const host = podHostname(pod);
  const domain = podDomain(pod, clusterDomain);
  const own = ips.map((ip) => (domain === "" ? `${ip}\t${host}\n` : `${ip}\t${host}.${domain}\t${host}\n`));
  return `# Kubernetes-managed hosts file.
127.0.0.1\tlocalhost
::1\tlocalhost ip6-localhost ip6-loopback
fe00::0\tip6-localnet
fe00::0\tip6-mcastprefix
fe00::1\tip6-allnodes
fe00::2\tip6-allrouters
${own.join("")}${aliases}`;
}

function aliasLines(aliases: readonly HostAlias[]): string {
  if (aliases.length === 0) return "";
  const lines = aliases.map(({ ip, hostnames = [] }) => `${ip}\t${hostnames.join("\t")}\n`);
  return `\n# Entries added by HostAliases.\n${lines.join("")}`;
}
