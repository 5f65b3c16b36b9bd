// Validation and warnings of the load balancer addresses in the status of a Service or an Ingress.
import { ipFamily } from "@keelson/base";
import { ipProblems, ipWarnings, withoutLeadingZeros } from "../../validation/addresses.ts";
import { dnsSubdomainProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";

type Entry = { readonly ip?: string | undefined; readonly hostname?: string | undefined };
type Status = { readonly loadBalancer?: { readonly ingress?: readonly Entry[] | undefined } | undefined };

export function validateLoadBalancerStatus(status: Status | undefined, problems: Problems): void {
  problems.at("status.loadBalancer.ingress").each(status?.loadBalancer?.ingress, ({ ip, hostname }, at) => {
    at.at("ip").optionalText(ip, ipProblems);
    at.at("hostname").optionalText(hostname, (name) => [...dnsSubdomainProblems(name), ...notAnAddressProblems(name)]);
  });
}

export function notAnAddressProblems(host: string): string[] {
  return ipFamily(withoutLeadingZeros(host)) === undefined ? [] : ["must be a DNS name, not an IP address"];
}

export function loadBalancerWarnings({ status }: { readonly status?: Status | undefined }): string[] {
  return (status?.loadBalancer?.ingress ?? []).flatMap(({ ip }, index) =>
    ipWarnings(ip, `status.loadBalancer.ingress[${index}]`),
  );
}
