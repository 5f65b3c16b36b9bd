// Flags for aggregated API servers and the front-proxy certificate.
import type { FlagSpec, FlagValues } from "@keelson/process";
import type { TlsFiles } from "../tls-files.ts";

const file = (help: string) => ({ kind: "string", default: undefined, help }) as const;

export const aggregationFlags = {
  "proxy-client-cert-file": file(
    "client certificate presented to aggregated API servers (the front-proxy certificate)",
  ),
  "proxy-client-key-file": file("private key of the front-proxy certificate"),
  "requestheader-client-ca-file": file("CA of the front-proxy certificate, published for aggregated API servers"),
  "requestheader-allowed-names": {
    kind: "list",
    default: [],
    help: "common names allowed in the front-proxy certificate, published with its CA; if empty, any name is allowed",
  },
  "aggregator-reject-forwarding-redirect": {
    kind: "bool",
    default: true,
    help: "respond with 502 in place of a redirect from an aggregated API server",
  },
} as const satisfies FlagSpec;

export type AggregationConfig = {
  readonly identityFiles: TlsFiles;
  readonly allowedNames: readonly string[];
  readonly rejectsRedirects: boolean;
};

/** Adds invalid flag combinations to `problems`. */
export function aggregationConfigOf(
  values: FlagValues<typeof aggregationFlags>,
  problems: string[],
): AggregationConfig {
  const certificate = values["proxy-client-cert-file"];
  const key = values["proxy-client-key-file"];
  if ((certificate === undefined) !== (key === undefined))
    problems.push("--proxy-client-cert-file and --proxy-client-key-file must be specified together");
  return {
    identityFiles: { certificate, key, ca: values["requestheader-client-ca-file"] },
    allowedNames: values["requestheader-allowed-names"],
    rejectsRedirects: values["aggregator-reject-forwarding-redirect"],
  };
}
