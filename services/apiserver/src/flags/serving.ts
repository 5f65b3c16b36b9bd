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
  "tls-curve-preferences": {
    kind: "list",
    default: [],
    help: "key exchange mechanisms to accept, by Go's numeric CurveIDs, such as 29 for X25519",
  },
  "min-compatibility-version": {
    kind: "list",
    default: [],
    help: "the oldest version of Kubernetes, from 1.34, that the cluster stays compatible with; 1.36 by default",
  },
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

type Findings = { readonly problems: string[]; readonly warnings: string[] };

export type ServingConfig = {
  readonly tls: Pick<TlsFiles, "ciphers" | "curves" | "minVersion">;
  /** The minor version of --min-compatibility-version, if it is set. */
  readonly minCompatibilityMinor: string | undefined;
  readonly hasHttp2: boolean;
  readonly shutdownDelayMs: number;
  readonly reconcilesEndpoints: boolean;
};

/** OpenSSL's names by the IDs of the TLS registry, in the order of preference. As upstream, the flag's order is ignored. */
const curveNames: ReadonlyMap<string, string> = new Map([
  ["4588", "X25519MLKEM768"],
  ["4587", "SecP256r1MLKEM768"],
  ["4589", "SecP384r1MLKEM1024"],
  ["29", "X25519"],
  ["23", "P-256"],
  ["24", "P-384"],
  ["25", "P-521"],
]);

export function servingConfigOf(
  values: FlagValues<typeof servingFlags>,
  { problems, warnings }: Findings,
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
    tls: {
      ciphers: ciphers.join(":") || undefined,
      curves: curvesOf(values["tls-curve-preferences"], problems),
      minVersion: isOnly13 ? "TLSv1.3" : "TLSv1.2",
    },
    minCompatibilityMinor: minCompatibilityOf(values["min-compatibility-version"], { problems, warnings }),
    hasHttp2: !values["disable-http2-serving"],
    shutdownDelayMs: values["shutdown-delay-duration"],
    reconcilesEndpoints: values["endpoint-reconciler-type"] !== "none",
  };
}

function curvesOf(ids: readonly string[], problems: string[]): string | undefined {
  for (const id of ids.filter((one) => !curveNames.has(one)))
    problems.push(`--tls-curve-preferences: ${id} is not one of ${[...curveNames.keys()].join(", ")}`);
  const names = [...curveNames].flatMap(([id, name]) => (ids.includes(id) ? [name] : []));
  return names.join(":") || undefined;
}

/** Upstream derives storage versions and the CEL functions of new expressions from it. They are the same up to 1.36. */
function minCompatibilityOf(entries: readonly string[], { problems, warnings }: Findings): string | undefined {
  if (entries.length === 0) return undefined;
  const [, minor] = /^(?:kube=)?v?1\.(3[4-7])$/.exec(entries.join(",")) ?? [];
  if (minor === undefined)
    problems.push(`--min-compatibility-version must be one version from 1.34 to 1.37, not "${entries.join(",")}"`);
  if (minor === "37") warnings.push("--min-compatibility-version=1.37 does not add the CEL function includes()");
  return minor;
}
