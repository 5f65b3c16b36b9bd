// kube-apiserver's flags that this server does not implement. One whose absence weakens security or moves data is an
// error. The others get a warning, unless their value describes what this server does anyway.
import type { Flag, FlagSpec } from "@keelson/process";

const text = (why: string): Flag => ({ kind: "string", default: undefined, help: `no effect: ${why}` });
const list = (why: string): Flag => ({ kind: "list", default: [], help: `no effect: ${why}` });
const number = (why: string): Flag => ({ kind: "int", default: 0, help: `no effect: ${why}` });
const duration = (why: string): Flag => ({ kind: "duration", default: 0, help: `no effect: ${why}` });
/** `actual` is how this server behaves. */
const toggle = (actual: boolean, why: string): Flag => ({ kind: "bool", default: actual, help: `no effect: ${why}` });
const refused = (why: string): Flag & { readonly isRefused: true } => ({
  kind: "string",
  default: undefined,
  help: `not supported: ${why}`,
  isRefused: true,
});

const logs = "logs are JSON lines on stderr; see --log-level";
const profiles = "there is no profiling endpoint";
const metrics = "the set of metrics and their labels is fixed";
const emulation = "earlier versions are not emulated";
const peers = "requests are not forwarded to other API servers";
const elections = "there is no coordinated leader election";
const cache = "every resource is cached, and the caches size themselves";
const headers = "the headers of a front proxy authenticate nobody, and aggregated servers get the X-Remote- headers";
const kubelets = "kubelets are reached at the address and port in their Node's status";
const probe = "the store's health check times out after 2s";
const start = "the server waits for the store as long as it takes";
const shutdown = "at shutdown, watches end at once and other requests get 3s";

export const unsupportedFlags: FlagSpec = {
  "allow-metric-labels": list(metrics),
  "allow-metric-labels-manifest": text(metrics),
  "apiserver-count": number("API servers find each other by leases"),
  "audit-webhook-batch-initial-backoff": duration("use --audit-webhook-initial-backoff"),
  "authorization-policy-file": refused("there is no ABAC authorizer; use RBAC"),
  "contention-profiling": toggle(false, profiles),
  "coordinated-leadership-lease-duration": duration(elections),
  "coordinated-leadership-renew-deadline": duration(elections),
  "coordinated-leadership-retry-period": duration(elections),
  "cors-allowed-origins": list("browsers on other origins are never allowed"),
  "debug-socket-path": text(profiles),
  "default-watch-cache-size": number(cache),
  "delete-collection-workers": number("the concurrency of a collection's deletion is fixed"),
  "disabled-metrics": list(metrics),
  "emulated-version": list(emulation),
  "emulation-forward-compatible": toggle(false, emulation),
  "enable-aggregator-routing": toggle(true, "aggregated servers are reached at their endpoints"),
  "enable-garbage-collector": toggle(true, "a deletion's propagation policy always adds its finalizer"),
  "enable-logs-handler": toggle(false, "/logs is not served"),
  "etcd-count-metric-poll-period": duration("objects are counted in the cache"),
  "etcd-db-metric-poll-interval": duration("the store reports its own size"),
  "etcd-healthcheck-timeout": duration(probe),
  "etcd-readycheck-timeout": duration(probe),
  "etcd-servers-overrides": refused("all resources are kept in the store of --etcd-servers"),
  "external-hostname": text("URLs use --advertise-address; see --service-account-jwks-uri"),
  "goaway-chance": text("connections are not closed at random"),
  "http2-max-streams-per-connection": number("the limit is fixed"),
  "kubelet-port": number(kubelets),
  "kubelet-preferred-address-types": list(kubelets),
  "kubelet-read-only-port": number(kubelets),
  "kubelet-timeout": duration("the timeouts of requests to kubelets are fixed"),
  "kubernetes-service-node-port": number("the Service kubernetes is of type ClusterIP"),
  "lease-reuse-duration-seconds": number("Events share a lease for a minute"),
  "livez-grace-period": duration(start),
  "log-flush-frequency": duration(logs),
  "log-json-info-buffer-size": text(logs),
  "log-json-split-stream": toggle(false, logs),
  "log-text-info-buffer-size": text(logs),
  "log-text-split-stream": toggle(false, logs),
  "logging-format": text(logs),
  "max-connection-bytes-per-sec": number("connections are not throttled"),
  "peer-advertise-ip": text(peers),
  "peer-advertise-port": text(peers),
  "peer-ca-file": text(peers),
  "permit-address-sharing": toggle(true, "addresses are always reusable"),
  "permit-port-sharing": toggle(false, "the port is not shared"),
  profiling: toggle(false, profiles),
  "requestheader-extra-headers-prefix": list(headers),
  "requestheader-group-headers": list(headers),
  "requestheader-uid-headers": list(headers),
  "requestheader-username-headers": list(headers),
  "runtime-config-emulation-forward-compatible": toggle(false, emulation),
  "service-account-extend-token-expiration": toggle(false, "tokens expire when their request says"),
  "service-account-lookup": toggle(true, "a token is always checked against its ServiceAccount"),
  "show-hidden-metrics-for-version": text(metrics),
  "shutdown-send-retry-after": toggle(false, shutdown),
  "shutdown-watch-termination-grace-period": duration(shutdown),
  "storage-initialization-timeout": duration(start),
  "storage-media-type": text("objects are stored as JSON"),
  "tls-sni-cert-key": refused("there is one serving certificate; add the names to --tls-cert-file"),
  "tracing-config-file": text("use --otlp-endpoint and the OTEL_ variables"),
  v: number(logs),
  version: text("the version cannot be set; without a value, the flag prints it"),
  vmodule: text(logs),
  "watch-cache": toggle(true, cache),
  "watch-cache-sizes": list(cache),
};

/** Adds a problem or a warning for each of these flags that is `given`. */
export function reportUnsupported(
  { values, given }: { readonly values: Readonly<Record<string, unknown>>; readonly given: ReadonlySet<string> },
  { problems, warnings }: { readonly problems: string[]; readonly warnings: string[] },
): void {
  for (const [name, flag] of Object.entries(unsupportedFlags)) {
    if (!given.has(name) || (flag.kind === "bool" && values[name] === flag.default)) continue;
    if ("isRefused" in flag) problems.push(`--${name} is ${flag.help}`);
    else warnings.push(`--${name} has ${flag.help}`);
  }
}
