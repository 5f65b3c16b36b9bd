// Compares the names in a certificate with those that it should have.
import { isIPv6, SocketAddress } from "node:net";
import { subjectOfCertificate } from "@keelson/base";
import { parseCertificate } from "./pem-cache.ts";
import type { LeafSubject } from "./x509.ts";

export type Names = Required<Pick<LeafSubject, "commonName" | "organizations" | "dnsNames" | "addresses">>;

export function namesOf(certificate: string): Names {
  const { raw, subjectAltName = "" } = parseCertificate(certificate);
  const { commonName = "", organizations = [] } = subjectOfCertificate(raw) ?? {};
  const valuesOf = (prefix: string): readonly string[] =>
    subjectAltName.split(", ").flatMap((part) => (part.startsWith(prefix) ? [part.slice(prefix.length)] : []));
  return { commonName, organizations, dnsNames: valuesOf("DNS:"), addresses: valuesOf("IP Address:") };
}

/** True when no name is missing and none is extra. Order, letter case of DNS names and spelling of addresses do not count. */
export function matchesSubject(certificate: string, wanted: LeafSubject): boolean {
  return canonical(namesOf(certificate)) === canonical(wanted);
}

function canonical({ commonName, organizations = [], dnsNames = [], addresses = [] }: Partial<Names>): string {
  const lists = [organizations, dnsNames.map((name) => name.toLowerCase()), addresses.map(canonicalAddress)];
  return JSON.stringify([commonName, ...lists.map((list) => [...new Set(list)].toSorted())]);
}

function canonicalAddress(address: string): string {
  return isIPv6(address) ? new SocketAddress({ address, family: "ipv6" }).address : address;
}
