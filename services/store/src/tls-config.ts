// Converts the TLS flags of the client and peer ports to listener settings. Pure.
import type { FlagValues, TlsFiles } from "@keelson/process";
import type { storeFlags } from "./flags.ts";
import type { StoreUrl } from "./urls.ts";

type Values = FlagValues<typeof storeFlags>;

export type TlsPort = {
  readonly prefix: "" | "peer-";
  readonly listenUrls: readonly StoreUrl[];
  readonly dataDir: string;
};

/** The files of the client port (`prefix` "") or of the peer port; undefined without a certificate. */
export function tlsFiles(values: Values, port: TlsPort, problems: string[]): TlsFiles | undefined {
  const { prefix } = port;
  const made = generated(values, port);
  const certFile = made?.certFile ?? values[`${prefix}cert-file`];
  const keyFile = made?.keyFile ?? values[`${prefix}key-file`];
  const caFile = values[`${prefix}trusted-ca-file`];
  const clientAuth = values[`${prefix}client-cert-auth`];
  const revocationFile = prefix === "" ? values["client-crl-file"] : values["peer-crl-file"];
  const allowedHostname = prefix === "" ? values["client-cert-allowed-hostname"] : values["peer-cert-allowed-hostname"];
  const allowedCommonName = prefix === "" ? undefined : values["peer-cert-allowed-cn"];
  if ((certFile === undefined) !== (keyFile === undefined)) {
    problems.push(`--${prefix}cert-file and --${prefix}key-file must be given together`);
  }
  if (clientAuth && caFile === undefined) problems.push(`--${prefix}client-cert-auth needs --${prefix}trusted-ca-file`);
  const verified = revocationFile ?? allowedHostname ?? allowedCommonName;
  if (verified !== undefined && caFile === undefined) {
    problems.push(`certificate name and revocation checks (${verified}) need --${prefix}trusted-ca-file`);
  }
  if (allowedCommonName !== undefined && allowedHostname !== undefined) {
    problems.push("--peer-cert-allowed-cn and --peer-cert-allowed-hostname cannot be given together");
  }
  if (certFile === undefined || keyFile === undefined) return undefined;
  // As in etcd: naming a CA is enough to require certificates.
  const requireClientCertificate = clientAuth || caFile !== undefined;
  const names = { allowedCommonName, allowedHostname };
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
export function asClient(peer: TlsFiles | undefined, values: Values, problems: string[]): TlsFiles | undefined {
  const { "peer-client-cert-file": certFile, "peer-client-key-file": keyFile } = values;
  if (certFile === undefined && keyFile === undefined) return peer;
  if (certFile !== undefined && keyFile !== undefined && peer !== undefined) return { ...peer, certFile, keyFile };
  problems.push("--peer-client-cert-file and --peer-client-key-file must be given together, and need --peer-cert-file");
  return peer;
}

/** One problem when a URL of the flag is an https one and there is no certificate. */
export function requireTls(
  flag: string,
  urls: readonly StoreUrl[],
  tls: TlsFiles | undefined,
  needed: string,
  problems: string[],
): void {
  const secure = urls.find((url) => url.secure);
  if (secure !== undefined && tls === undefined) problems.push(`--${flag}: ${secure.text} needs --${needed}`);
}

function protocol(values: Values, problems: string[]): Pick<TlsFiles, "ciphers" | "minVersion" | "maxVersion"> {
  const suites = values["cipher-suites"].map((name) => openSslName(name) ?? unknownSuite(name, problems));
  const minVersion = values["tls-min-version"] === "TLS1.3" ? "TLSv1.3" : "TLSv1.2";
  const maxVersion = values["tls-max-version"] === "TLS1.2" ? "TLSv1.2" : "TLSv1.3";
  if (minVersion > maxVersion) problems.push("--tls-min-version must not be above --tls-max-version");
  return { ciphers: suites.length === 0 ? undefined : suites.join(":"), minVersion, maxVersion };
}

function unknownSuite(name: string, problems: string[]): string {
  const text = `--cipher-suites: ${name} is not the Go name of a suite with authenticated encryption`;
  if (!problems.includes(text)) problems.push(text);
  return name;
}

/** `TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256` is `ECDHE-RSA-AES128-GCM-SHA256`; undefined for weaker ones. */
function openSslName(name: string): string | undefined {
  const parts =
    /^TLS_(ECDHE_(?:RSA|ECDSA))_WITH_(?:AES_(128|256)_GCM_SHA(256|384)|(CHACHA20_POLY1305)(?:_SHA256)?)$/.exec(name);
  if (parts === null) return undefined;
  const [, exchange = "", bits, hash, chacha] = parts;
  const cipher = chacha === undefined ? `AES${bits}-GCM-SHA${hash}` : "CHACHA20-POLY1305";
  return `${exchange.replace("_", "-")}-${cipher}`;
}
