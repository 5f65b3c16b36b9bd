// Rejects cluster settings that could not work, before a command writes them anywhere.
import { isIP, isIPv4 } from "node:net";
import { isCidr, isOneCidrPerFamily, parseAddressPool, parseCidr, poolContains, poolOverlaps } from "@keelson/api";
import { AppError } from "@keelson/base";
import { disableProblems } from "@keelson/components/disable";
import { historyOf, historyProblems } from "@keelson/components/history";
import type { ClusterSettings } from "../settings/machine-settings.ts";

const dnsName = /^(?=.{1,253}$)[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/i;

/** Throws AppError `cli.usage` with every problem. */
export function checkClusterSettings(cluster: ClusterSettings): void {
  const { controlPlaneEndpoint: endpoint, floatingIp, certSANs, podSubnet, serviceSubnet, dnsDomain } = cluster;
  const problems: string[] = [];
  const check = (flag: string, value: string | undefined, isValid: (text: string) => boolean, what: string): void => {
    if (value !== undefined && !isValid(value))
      problems.push(`--${flag} must be ${what}, not ${JSON.stringify(value)}`);
  };
  check("control-plane-endpoint", endpoint, isEndpoint, "HOST or HOST:PORT");
  check("floating-ip", floatingIp, isIPv4, "an IPv4 address");
  for (const name of certSANs)
    check("apiserver-cert-extra-sans", name, (text) => isHost(text.replace(/^\*\./, "")), "DNS names or addresses");
  check("pod-network-cidr", podSubnet, isRanges, "an IPv4 range such as 10.244.0.0/16, or one of each family");
  check("service-cidr", serviceSubnet, isRanges, "an IPv4 range such as 10.96.0.0/16, or one of each family");
  if (isRanges(podSubnet) && isRanges(serviceSubnet)) problems.push(...dualStackProblems(cluster));
  check("service-dns-domain", dnsDomain, (text) => dnsName.test(text), "a DNS name");
  problems.push(...disableProblems(cluster.disabled ?? []));
  if (cluster.podEncryption !== undefined && cluster.disabled?.includes("pod-network") === true)
    problems.push("--pod-encryption needs the built-in pod network, which --disable turns off");
  problems.push(...poolProblems(cluster).map((problem) => `--load-balancer-addresses: ${problem}`));
  if (problems.length > 0) throw new AppError("cli.usage", problems.join("; "));
}

/** Throws AppError `cli.usage`. */
export function checkedHistory(values: Parameters<typeof historyOf>[0]): ReturnType<typeof historyOf> {
  const problems = historyProblems(values);
  if (problems.length > 0) throw new AppError("cli.usage", problems.join("; "));
  return historyOf(values);
}

function poolProblems(cluster: ClusterSettings): readonly string[] {
  const { loadBalancerAddresses: items = [], floatingIp, podSubnet, serviceSubnet } = cluster;
  if (items.join(",") === "nodes") return [];
  const pool = parseAddressPool(items);
  if (typeof pool === "string") return [pool];
  const internal = `${podSubnet},${serviceSubnet}`.split(",").filter(isCidr);
  return [
    ...internal
      .filter((cidr) => poolOverlaps(pool, cidr))
      .map((cidr) => `the pool overlaps the cluster's range ${cidr}`),
    ...(poolContains(pool, floatingIp ?? "") ? [`the pool contains the floating IP ${floatingIp}`] : []),
  ];
}

function isEndpoint(text: string): boolean {
  const [, host = "", port = "1"] = /^(\[.*\]|[^:]*)(?::(\d{1,5}))?$/.exec(text) ?? [];
  return isHost(host.replace(/^\[|\]$/g, "")) && Number(port) >= 1 && Number(port) <= 65_535;
}

function isHost(text: string): boolean {
  return isIP(text) !== 0 || (dnsName.test(text) && !/^[\d.]+$/.test(text));
}

function isRanges(text: string): boolean {
  const ranges = text.split(",");
  return isOneCidrPerFamily(ranges) && ranges.some((range) => !range.includes(":"));
}

function* dualStackProblems({ podSubnet, serviceSubnet }: ClusterSettings): Iterable<string> {
  const [pods = [], services = []] = [podSubnet, serviceSubnet].map((text) =>
    text.split(",").flatMap((one) => parseCidr(one) ?? []),
  );
  if (pods.length !== services.length || pods[0]?.family !== services[0]?.family)
    yield "--pod-network-cidr and --service-cidr must have the same IP families, in the same order";
  if (pods.some(({ family, prefixLength }) => family === 6 && (prefixLength < 48 || prefixLength > 64)))
    yield "the IPv6 range of --pod-network-cidr must have a prefix length of 48 to 64, since each node gets a /64";
  if (services.some(({ family, prefixLength }) => family === 6 && (prefixLength < 48 || prefixLength > 124)))
    yield "the IPv6 range of --service-cidr must have a prefix length of 48 to 124";
}
