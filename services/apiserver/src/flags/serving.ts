// The flags of the HTTPS port's protocols, and of how the server announces and withdraws itself.
import { type FlagSpec, type FlagValues, openSslCiphers, type TlsFiles } from "@keelson/process";

export const servingFlags = {
  "tls-min-version": {
    kind: "string",
    default: undefined,
    oneOf: ["VersionTLS10", "VersionTLS11", "VersionTLS12", "VersionTLS13"],
    help: "VersionTLS12, which is the default, or VersionTLS13",
  },
  "tls-cipher-suites": { kind: "list", default: [], help: "cipher suites of TLS 1.2 to accept, by Go's names" },
  "disable-http2-serving": { kind: "bool", default: false, help: "serve only HTTP/1.1" },
  "shutdown-delay-duration": {
    kind: "duration",
    default: 0,
    help: "how long the server keeps serving after SIGTERM, while /readyz fails",
  },
  "endpoint-reconciler-type": {
    kind: "string",
    default: "lease",
    oneOf: ["lease", "master-count", "none"],
    help: "lease keeps the endpoints of the Service kubernetes current, and none leaves them alone",
  },
} as const satisfies FlagSpec;

export type ServingConfig = {
  readonly tls: Pick<TlsFiles, "ciphers" | "minVersion">;
  readonly hasHttp2: boolean;
  readonly shutdownDelayMs: number;
  readonly reconcilesEndpoints: boolean;
};

export function servingConfigOf(
  values: FlagValues<typeof servingFlags>,
  { problems, warnings }: { readonly problems: string[]; readonly warnings: string[] },
): ServingConfig {
  const { "tls-min-version": version = "VersionTLS12", "tls-cipher-suites": suites } = values;
  const { ciphers, unknown, unavailable } = openSslCiphers(suites);
  for (const name of unknown) problems.push(`--tls-cipher-suites: ${name} is not the Go name of a cipher suite`);
  for (const name of unavailable)
    warnings.push(`--tls-cipher-suites: ${name} has no effect: RC4 and 3DES are not supported`);
  if (version < "VersionTLS12") warnings.push(`--tls-min-version=${version} has no effect: TLS 1.2 is the minimum`);
  if (values["endpoint-reconciler-type"] === "master-count")
    warnings.push("--endpoint-reconciler-type=master-count has no effect: leases are used");
  // A list without a suite of TLS 1.2 leaves only TLS 1.3.
  const isOnly13 = version === "VersionTLS13" || (suites.length > 0 && ciphers.length === 0);
  return {
    tls: { ciphers: ciphers.join(":") || undefined, minVersion: isOnly13 ? "TLSv1.3" : "TLSv1.2" },
    hasHttp2: !values["disable-http2-serving"],
    shutdownDelayMs: values["shutdown-delay-duration"],
    reconcilesEndpoints: values["endpoint-reconciler-type"] !== "none",
  };
}
