// Converts the TLS flags of the client and peer ports to listener settings. Pure.
import { openSslCiphers, type TlsFiles } from "@keelson/process";
import type { StoreUrl } from "@keelson/replication";
import type { Findings, StoreFlagValues as Values } from "./flags.ts";

export type TlsConfig = {
  readonly clientTls: TlsFiles | undefined;
  readonly peerTls: TlsFiles | undefined;
  /** The TLS files for outbound peer connections. */
  readonly peerClientTls: TlsFiles | undefined;
};

type TlsPort = { readonly prefix: "" | "peer-"; readonly listenUrls: readonly StoreUrl[]; readonly dataDir: string };

/** The URLs of each flag `--listen-NAME-urls`. */
type ListenUrls = Readonly<Record<"client" | "client-http" | "metrics" | "peer", readonly StoreUrl[]>>;

export function tlsConfig(
  values: Values,
  { listen, dataDir }: { readonly listen: ListenUrls; readonly dataDir: string },
  { problems, warnings }: Findings,
): TlsConfig {
  const ports = [
    { prefix: "", listenUrls: listen.client, dataDir },
    { prefix: "peer-", listenUrls: listen.peer, dataDir },
  ] as const;
  const [clientTls, peerTls] = ports.map((port) => tlsFiles(values, port, problems));
  warnings.push(...tlsWarnings(values, ports));
  for (const [name, urls] of Object.entries(listen)) {
    const secure = urls.find((url) => url.secure);
    const prefix = name === "peer" ? "peer-" : "";
    // etcd only warns of this. The metrics port serves no data.
    const open = name === "metrics" ? undefined : urls.find(isPlainOnNetwork);
    if (open !== undefined && values[`${prefix}trusted-ca-file`] !== undefined)
      problems.push(
        `--listen-${name}-urls: ${open.text} would admit anyone on the network without the certificate that --${prefix}trusted-ca-file asks for; use https, or a loopback address`,
      );
    if (secure !== undefined && (name === "peer" ? peerTls : clientTls) === undefined)
      problems.push(`--listen-${name}-urls: ${secure.text} needs --${prefix}cert-file and --${prefix}key-file`);
  }
  return { clientTls, peerTls, peerClientTls: asClient(peerTls, values, problems) };
}

function isPlainOnNetwork({ secure, address }: StoreUrl): boolean {
  return !secure && !/^(?:unix|localhost|127(?:\.\d+){3}|\[::1\]):/.test(address);
}

/** The files of the client port (`prefix` "") or of the peer port; undefined without a certificate. */
function tlsFiles(values: Values, port: TlsPort, problems: string[]): TlsFiles | undefined {
  const { prefix } = port;
  const side = prefix === "" ? "client" : "peer";
  const made = generated(values, port);
  const certFile = made?.certFile ?? values[`${prefix}cert-file`];
  const keyFile = made?.keyFile ?? values[`${prefix}key-file`];
  const caFile = values[`${prefix}trusted-ca-file`];
  const clientAuth = values[`${prefix}client-cert-auth`];
  const revocationFile = values[`${side}-crl-file`];
  const allowedHostname = values[`${side}-cert-allowed-hostname`];
  const allowedCommonName = values[`${side}-cert-allowed-cn`];
  if ((certFile === undefined) !== (keyFile === undefined)) {
    problems.push(`--${prefix}cert-file and --${prefix}key-file must be given together`);
  }
  if (clientAuth && caFile === undefined) problems.push(`--${prefix}client-cert-auth needs --${prefix}trusted-ca-file`);
  const verified = revocationFile ?? allowedHostname ?? allowedCommonName;
  if (verified !== undefined && caFile === undefined) {
    problems.push(`certificate name and revocation checks (${verified}) need --${prefix}trusted-ca-file`);
  }
  if (allowedCommonName !== undefined && allowedHostname !== undefined) {
    problems.push(`--${side}-cert-allowed-cn and --${side}-cert-allowed-hostname cannot be given together`);
  }
  if (certFile === undefined || keyFile === undefined) return undefined;
  // As in etcd: naming a CA is enough to require certificates.
  const requireClientCertificate = clientAuth || caFile !== undefined;
  const names = { allowedCommonNames: nameList(allowedCommonName), allowedHostnames: nameList(allowedHostname) };
  return {
    certFile,
    keyFile,
    caFile,
    requireClientCertificate,
    revocationFile,
    selfSigned: made?.selfSigned,
    ...names,
    ...protocol(values, problems),
  };
}

function nameList(text: string | undefined): string[] | undefined {
  return text?.split(",").filter((name) => name !== "");
}

const yearMs = 365 * 24 * 3_600_000;

/** The files that `--auto-tls` generates, at etcd's paths. An explicit certificate takes precedence. */
function generated(
  values: Values,
  { prefix, listenUrls, dataDir }: TlsPort,
): Pick<TlsFiles, "certFile" | "keyFile" | "selfSigned"> | undefined {
  if (!values[`${prefix}auto-tls`] || values[`${prefix}cert-file`] !== undefined) return undefined;
  const directory = `${dataDir}/fixtures/${prefix === "" ? "client" : "peer"}`;
  const hosts = listenUrls.filter(({ secure }) => secure).map(({ address }) => address.replace(/:\d+$/, ""));
  return {
    certFile: `${directory}/cert.pem`,
    keyFile: `${directory}/key.pem`,
    selfSigned: {
      hosts: [...new Set(hosts.map((host) => host.replace(/^\[|\]$/g, "")))],
      validMs: values["self-signed-cert-validity"] * yearMs,
    },
  };
}

/** The TLS files for outbound peer connections, which may use a separate client certificate. */
function asClient(peer: TlsFiles | undefined, values: Values, problems: string[]): TlsFiles | undefined {
  const { "peer-client-cert-file": certFile, "peer-client-key-file": keyFile } = values;
  if (certFile === undefined && keyFile === undefined) return peer;
  if (certFile !== undefined && keyFile !== undefined && peer !== undefined) return { ...peer, certFile, keyFile };
  problems.push("--peer-client-cert-file and --peer-client-key-file must be given together, and need --peer-cert-file");
  return peer;
}

function protocol(values: Values, problems: string[]): Pick<TlsFiles, "ciphers" | "minVersion" | "maxVersion"> {
  const { ciphers, unknown } = openSslCiphers(values["cipher-suites"]);
  const minVersion = values["tls-min-version"] === "TLS1.3" ? "TLSv1.3" : "TLSv1.2";
  const maxVersion = values["tls-max-version"] === "TLS1.2" ? "TLSv1.2" : "TLSv1.3";
  const found = unknown.map((name) => `--cipher-suites: ${name} is not the Go name of a cipher suite`);
  if (minVersion > maxVersion) found.push("--tls-min-version must not be above --tls-max-version");
  // A list without a suite of TLS 1.2 leaves only TLS 1.3.
  const isOnly13 = values["cipher-suites"].length > 0 && ciphers.length === 0;
  if (isOnly13 && maxVersion === "TLSv1.2")
    found.push("--cipher-suites has no usable suite for --tls-max-version=TLS1.2");
  // Both ports share these flags.
  problems.push(...found.filter((problem) => !problems.includes(problem)));
  return {
    ciphers: ciphers.length === 0 ? undefined : ciphers.join(":"),
    minVersion: isOnly13 ? "TLSv1.3" : minVersion,
    maxVersion,
  };
}

/** Warnings for TLS settings that are valid, but protect nothing. */
function tlsWarnings(values: Values, ports: readonly TlsPort[]): string[] {
  const warnings = openSslCiphers(values["cipher-suites"]).unavailable.map(
    (name) => `--cipher-suites: ${name} has no effect: RC4 and 3DES are not supported`,
  );
  for (const { prefix, listenUrls } of ports) {
    const plain = listenUrls.find(({ secure }) => !secure);
    const flag = ([`${prefix}trusted-ca-file`, `${prefix}cert-file`] as const).find(
      (name) => values[name] !== undefined,
    );
    if (plain !== undefined && flag !== undefined)
      warnings.push(`--${flag} has no effect on ${plain.text}, which is served without TLS`);
  }
  return warnings;
}
