// Reads an Ingress's annotations, including those of ingress-nginx. None of those is ignored silently: each one that is
// unsupported or invalid is reported, and if it may restrict access, the Ingress serves no request at all.
import { type Ingress, keyOf, type ObjectKey } from "@keelson/api";
import type { RelayTarget } from "@keelson/ports";
import { answerTimeoutMs } from "../limits.ts";
import { parseRanges } from "./source-ranges.ts";

/** The Ingress annotation that redirects HTTP to HTTPS. */
const sslRedirectAnnotation = "ingress.keelson.dev/ssl-redirect";
/** With `"false"`, the backend is not served over HTTP. */
const allowHttpAnnotation = "kubernetes.io/ingress.allow-http";

/** ingress-nginx's prefix, and the one of its early releases. */
const nginxPrefix = /^(nginx\.)?ingress\.kubernetes\.io\//;

/** Annotations with which other ingress controllers authenticate or filter requests. A chart may carry them along. */
const restrictingElsewhere = [
  /^traefik\.ingress\.kubernetes\.io\/(router\.(middlewares|tls\.options)|auth-.*|whitelist-source-range)$/,
  /^(haproxy\.(org|com)|haproxy-ingress\.github\.io)\/(auth-.*|oauth|(allow|deny|white|black)-?list.*|client-ca|.*-snippet)$/,
  /^nginx\.(org|com)\/(basic-auth-secret|jwt-key|policies|.*-snippets)$/,
  /^alb\.ingress\.kubernetes\.io\/(auth-type|inbound-cidrs|mutual-authentication)$/,
  /^konghq\.com\/plugins$/,
];

export type Annotations = {
  /** The Ingress that has them. */
  readonly ingress: ObjectKey;
  /** When HTTP requests are redirected to HTTPS. */
  readonly redirect: "never" | "with-tls" | "always";
  readonly protocol: NonNullable<RelayTarget["protocol"]>;
  /** CIDRs. Undefined allows every client. */
  readonly allowed: readonly string[] | undefined;
  readonly denied: readonly string[];
  readonly usesRegex: boolean;
  readonly rewriteTarget: string | undefined;
  readonly bodyBytesMax: number;
  readonly answerTimeoutMs: number;
  /** Limits on the requests of one client; 0 is none. A burst may have `burstMultiplier` times a rate. */
  readonly perSecond: number;
  readonly perMinute: number;
  readonly burstMultiplier: number;
  readonly concurrentMax: number;
  /** CIDRs of the clients that those limits do not apply to. */
  readonly unlimited: readonly string[];
  /** A canary's rules are left out, since they would take all traffic instead of a share. */
  readonly isCanary: boolean;
  /** Every request gets 503. */
  readonly isClosed: boolean;
  /** One sentence for each annotation that has no effect. */
  readonly problems: readonly string[];
};

/** The settings that a value stands for; undefined if the value is not supported. */
type Reader = (value: string) => Partial<Annotations> | undefined;

const protocols = ["http", "https", "grpc", "grpcs"] as const;

const readers: ReadonlyMap<string, Reader> = new Map<string, Reader>([
  ["ssl-redirect", (value) => whenTrue(value, { redirect: "with-tls" })],
  ["force-ssl-redirect", (value) => whenTrue(value, { redirect: "always" })],
  ["use-regex", (value) => whenTrue(value, { usesRegex: true })],
  ["rewrite-target", readRewriteTarget],
  ["backend-protocol", readProtocol],
  ["allowlist-source-range", readAllowed],
  ["whitelist-source-range", readAllowed],
  ["denylist-source-range", readDenied],
  ["limit-rps", readCount("perSecond")],
  ["limit-rpm", readCount("perMinute")],
  ["limit-connections", readCount("concurrentMax")],
  ["limit-burst-multiplier", readCount("burstMultiplier")],
  ["limit-allowlist", readUnlimited],
  ["limit-whitelist", readUnlimited],
]);

/** An unsupported value of these does not close the Ingress. */
const limitReaders: ReadonlyMap<string, Reader> = new Map([
  ["proxy-body-size", readBodySize],
  ["proxy-read-timeout", readTimeout],
]);

/** Annotations that authenticate or filter requests, or may do so, and those that keep all requests from the backend. */
const restricting =
  /^auth-|snippet$|modsecurity|owasp|^ssl-passthrough$|^proxy-ssl-(secret|verify)$|^secure-|^(permanent|temporal)-redirect$/;

export function readAnnotations({ metadata }: Ingress): Annotations {
  const all = metadata.annotations ?? {};
  let read: Annotations = {
    ingress: keyOf({ metadata }),
    redirect: "never",
    protocol: "http",
    allowed: undefined,
    denied: [],
    usesRegex: false,
    rewriteTarget: undefined,
    bodyBytesMax: Infinity,
    answerTimeoutMs,
    perSecond: 0,
    perMinute: 0,
    burstMultiplier: 5,
    concurrentMax: 0,
    unlimited: [],
    isCanary: false,
    isClosed: false,
    problems: [],
  };
  // In reverse order, so that `force-ssl-redirect` overrides `ssl-redirect`, and `allowlist-` overrides `whitelist-`.
  for (const key of Object.keys(all).sort().reverse()) {
    const reader = nginxPrefix.test(key) ? readOne : readForeign;
    read = { ...read, ...reader(key, (all[key] ?? "").trim(), read.problems) };
  }
  const isHttpsOnly =
    booleanOf(all[sslRedirectAnnotation] ?? "") === true || booleanOf(all[allowHttpAnnotation] ?? "") === false;
  return isHttpsOnly ? { ...read, redirect: "always" } : read;
}

/** An annotation without the prefix of ingress-nginx. Most have nothing to do with the ingress. */
function readForeign(key: string, value: string, earlier: readonly string[]): Partial<Annotations> {
  const isOff = /^(|none|off|false)$/i.test(value);
  if (isOff || !restrictingElsewhere.some((pattern) => pattern.test(key))) return {};
  const problem = `annotation ${key} is for another controller, and may restrict access; every request to this Ingress gets 503`;
  return { isClosed: true, problems: [...earlier, problem] };
}

function readOne(key: string, value: string, earlier: readonly string[]): Partial<Annotations> {
  const name = key.replace(nginxPrefix, "");
  const reader = readers.get(name) ?? limitReaders.get(name);
  const settings = reader?.(value);
  if (settings !== undefined) return settings;
  const subject = reader === undefined ? `annotation ${key}` : `the value of annotation ${key}`;
  const report = (effect: string): readonly string[] => [...earlier, `${subject} is not supported; ${effect}`];
  if (name === "canary" && booleanOf(value) === true)
    return { isCanary: true, problems: report("this Ingress receives no requests") };
  const isOff = booleanOf(value) === false || value === "off";
  if (readers.has(name) || (restricting.test(name) && !isOff))
    return { isClosed: true, problems: report("every request to this Ingress gets 503") };
  return { problems: report("it has no effect") };
}

/** As Go's `strconv.ParseBool`. */
function booleanOf(value: string): boolean | undefined {
  if (/^(1|t|true)$/i.test(value)) return true;
  return /^(0|f|false)$/i.test(value) ? false : undefined;
}

function whenTrue(value: string, settings: Partial<Annotations>): Partial<Annotations> | undefined {
  const isTrue = booleanOf(value);
  return isTrue === undefined ? undefined : isTrue ? settings : {};
}

/** A path with `$1` to `$9`; nginx's variables and redirects to a URL are not supported. */
function readRewriteTarget(value: string): Partial<Annotations> | undefined {
  const isPath = /^(\/|\$[1-9])[!-~]*$/.test(value) && !/\$(?![1-9])/.test(value);
  return isPath ? { rewriteTarget: value, usesRegex: true } : undefined;
}

/** Bytes, or with the suffix k, m or g. 0 sets no limit. */
function readBodySize(value: string): Partial<Annotations> | undefined {
  const [, digits, unit = ""] = /^(\d+)([kmg]?)$/.exec(value.toLowerCase()) ?? [];
  if (digits === undefined) return undefined;
  return { bodyBytesMax: Number(digits) * 1024 ** ["", "k", "m", "g"].indexOf(unit) || Infinity };
}

/** Seconds. Timers hold no more than 24 days. */
function readTimeout(value: string): Partial<Annotations> | undefined {
  return /^[1-9]\d*$/.test(value) ? { answerTimeoutMs: Math.min(Number(value) * 1_000, 2 ** 31 - 1) } : undefined;
}

function readProtocol(value: string): Partial<Annotations> | undefined {
  const protocol = protocols.find((one) => one === value.toLowerCase());
  return protocol && { protocol };
}

function readAllowed(value: string): Partial<Annotations> | undefined {
  const allowed = parseRanges(value);
  return allowed && { allowed };
}

function readDenied(value: string): Partial<Annotations> | undefined {
  const denied = parseRanges(value);
  return denied && { denied };
}

function readUnlimited(value: string): Partial<Annotations> | undefined {
  const unlimited = parseRanges(value);
  return unlimited && { unlimited };
}

function readCount(field: "perSecond" | "perMinute" | "concurrentMax" | "burstMultiplier"): Reader {
  return (value) => (/^\d{1,9}$/.test(value) ? { [field]: Number(value) } : undefined);
}
