// The flags that apply to every request.
import type { FlagSpec, FlagValues } from "@keelson/process";
import { requestTimeoutMs, watchTimeoutMinMs } from "../limits.ts";

export const requestFlags = {
  "request-timeout": {
    kind: "duration",
    default: requestTimeoutMs,
    help: "timeout of requests other than watches, logs and streams",
  },
  "min-request-timeout": {
    kind: "int",
    default: watchTimeoutMinMs / 1000,
    min: 0,
    max: 1_000_000,
    help: "seconds; a watch without timeoutSeconds ends after a random time between this and its double",
  },
  "strict-transport-security-directives": {
    kind: "list",
    default: [],
    help: "directives of the Strict-Transport-Security header, such as max-age=31536000,includeSubDomains,preload",
  },
} as const satisfies FlagSpec;

export type RequestSettings = {
  readonly timeoutMs: number;
  readonly watchTimeoutMinMs: number;
  /** The value of the header, if it is sent. */
  readonly strictTransportSecurity: string | undefined;
  /** The feature gate APIResponseCompression. */
  readonly isCompressed: boolean;
  /** The feature gate WatchList. */
  readonly hasWatchList: boolean;
  /** The feature gate WatchListCompression. */
  readonly isWatchListCompressed: boolean;
  /** The feature gate AllowUnsafeMalformedObjectDeletion. */
  readonly allowsUnsafeDeletion: boolean;
  /** The feature gate UnauthenticatedHTTP2DOSMitigation. */
  readonly closesUnauthenticated: boolean;
  /** The feature gate AuthorizePodWebsocketUpgradeCreatePermission. */
  readonly streamsNeedCreate: boolean;
};

/** The longest delay of a timer. */
const timeoutMsMax = 2 ** 31 - 1;

export function requestSettingsOf(
  values: FlagValues<typeof requestFlags>,
  disabledGates: ReadonlySet<string>,
  problems: string[],
): RequestSettings {
  const directives = values["strict-transport-security-directives"];
  for (const directive of directives.filter((one) => !/^(max-age=\d+|includeSubDomains|preload)$/.test(one)))
    problems.push(
      `--strict-transport-security-directives: "${directive}" is not max-age=N, includeSubDomains or preload`,
    );
  if (values["request-timeout"] < 0) problems.push("--request-timeout must not be negative");
  // As upstream, 0 means the default.
  return {
    timeoutMs: Math.min(values["request-timeout"] || requestTimeoutMs, timeoutMsMax),
    watchTimeoutMinMs: values["min-request-timeout"] * 1000 || watchTimeoutMinMs,
    strictTransportSecurity: directives.length === 0 ? undefined : directives.join("; "),
    isCompressed: !disabledGates.has("APIResponseCompression"),
    hasWatchList: !disabledGates.has("WatchList"),
    isWatchListCompressed: !disabledGates.has("WatchListCompression"),
    allowsUnsafeDeletion: !disabledGates.has("AllowUnsafeMalformedObjectDeletion"),
    closesUnauthenticated: !disabledGates.has("UnauthenticatedHTTP2DOSMitigation"),
    streamsNeedCreate: !disabledGates.has("AuthorizePodWebsocketUpgradeCreatePermission"),
  };
}
