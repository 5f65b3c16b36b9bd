// Routes the requests that arrive on one port of a Gateway. A request belongs to the listener with the most specific
// hostname, and only that listener's routes are tried: by hostname, then by rank, then by age and order.
import type { HeaderEdit, HttpHeaders, ServerCertificate } from "@keelson/ports";
import { answerTimeoutMs, timeoutMsMax } from "../limits.ts";
import { type Answer, type CheckedRequest, type Forward, notFound } from "../request-proxy.ts";
import { wildcardOf } from "../routes/route-table.ts";
import { isProblem } from "./api.ts";
import { corsEdits, isPreflight } from "./cors.ts";
import { locationOf, type Matched, targetOf } from "./filters.ts";
import { nameOfHost, patternsOf } from "./hostnames.ts";
import { problemOfListener } from "./listeners.ts";
import { byRank, type Match } from "./matches.ts";
import type { GatewayModel, GatewayPort, ListenerModel } from "./model.ts";
import type { NamedCertificate } from "./references.ts";
import type { Rule, WeightedBackend } from "./rules.ts";

type Entry = { readonly match: Match; readonly rule: Rule };
type VirtualHost = { readonly listener: ListenerModel; readonly entries: ReadonlyMap<string, readonly Entry[]> };

/** DNS allows no longer name. The limit bounds the work of finding the patterns that cover one. */
const hostnameLengthMax = 253;

export class PortRouter {
  readonly #port: number;
  /** A listener that serves nothing is here too, so that its hostname does not fall to a wildcard. */
  readonly #hosts = new Map<string, VirtualHost>();

  constructor({ listeners }: GatewayModel, { port, scheme }: GatewayPort) {
    this.#port = port;
    for (const listener of listeners)
      if (listener.spec.port === port && listener.spec.protocol === scheme.toUpperCase())
        this.#hosts.set(listener.spec.hostname ?? "", { listener, entries: entriesOf(listener) });
  }

  /** The first certificate of the listener that has the name, or else its first. */
  certificateFor(serverName: string): ServerCertificate | undefined {
    const certificates = this.#hostFor(serverName)?.listener.certificates ?? [];
    return (certificates.find((one) => covers(one, serverName)) ?? certificates[0])?.material;
  }

  /** Returns whether a client that asks for the name gets a certificate that has it. */
  hasCertificateOf(serverName: string): boolean {
    return this.#hostFor(serverName)?.listener.certificates.some((one) => covers(one, serverName)) === true;
  }

  /** `random` is in [0, 1), and picks among weighted backends. */
  route(request: CheckedRequest, random: number): Forward | Answer {
    const name = nameOfHost(request.host);
    if (name.length > hostnameLengthMax) return { status: 400, text: "the Host header is malformed" };
    const host = this.#hostFor(name);
    if (host === undefined) return notFound;
    // An HTTP/2 client reuses a connection for all names in its certificate. 421 makes it open another.
    if (request.scheme === "https" && host !== this.#hostFor(request.exchange.serverName ?? ""))
      return { status: 421, text: "the connection was opened for another listener's hostname" };
    for (const pattern of patternsOf(name)) {
      const entry = host.entries.get(pattern)?.find(({ match }) => match.test(request));
      if (entry !== undefined)
        return decide(entry.rule, { request, prefix: entry.match.prefix, listenerPort: this.#port }, random);
    }
    return notFound;
  }

  #hostFor(name: string): VirtualHost | undefined {
    return this.#hosts.get(patternsOf(name).find((pattern) => this.#hosts.has(pattern)) ?? "");
  }
}

function covers({ names }: NamedCertificate, serverName: string): boolean {
  return names.includes(serverName) || names.includes(wildcardOf(serverName));
}

function entriesOf(listener: ListenerModel): ReadonlyMap<string, readonly Entry[]> {
  const byHostname = new Map<string, Entry[]>();
  if (problemOfListener(listener) !== undefined) return byHostname;
  for (const { hostnames, rules } of listener.attachments.values())
    for (const hostname of hostnames) {
      const entries = byHostname.get(hostname) ?? [];
      for (const rule of rules) entries.push(...rule.matches.map((match) => ({ match, rule })));
      byHostname.set(hostname, entries);
    }
  for (const entries of byHostname.values()) entries.sort((a, b) => byRank(a.match, b.match));
  return byHostname;
}

function decide(rule: Rule, matched: Matched, random: number): Forward | Answer {
  // gRPC clients report 503 as UNAVAILABLE.
  const status = rule.kind === "GRPCRoute" ? 503 : 500;
  if (rule.problems.length > 0) return { status, text: "the route has an unsupported setting; see its status" };
  const chosen = pick(rule.backends, random);
  const { filters } = chosen ?? rule;
  const { cors, redirect, rewrite, requestEdits } = filters;
  const { exchange } = matched.request;
  const responseEdits =
    cors === undefined ? filters.responseEdits : [...corsEdits(cors, exchange), ...filters.responseEdits];
  if (cors !== undefined && isPreflight(exchange)) return { status: 200, text: "", headers: headersOf(responseEdits) };
  if (redirect !== undefined) {
    const headers = headersOf([
      { action: "set", name: "location", value: locationOf(redirect, matched) },
      ...responseEdits,
    ]);
    return { status: redirect.statusCode ?? 302, text: "redirected", headers };
  }
  if (chosen === undefined || isProblem(chosen.target))
    return { status, text: "the route has no valid backend; see its status" };
  const { timeoutMs } = rule;
  return {
    backend: chosen.target,
    protocol: chosen.target.protocol,
    host: rewrite?.hostname,
    target: targetOf(rewrite?.path, matched),
    requestEdits,
    responseEdits,
    // A gRPC call carries its own deadline, and a stream may send its headers with its first message.
    answerTimeoutMs: timeoutMs === undefined && rule.kind === "HTTPRoute" ? answerTimeoutMs : timeoutMsMax,
    timeoutMs: timeoutMs === Infinity ? undefined : timeoutMs,
  };
}

/** Undefined if all weights are zero. */
function pick(backends: readonly WeightedBackend[], random: number): WeightedBackend | undefined {
  let left = random * backends.reduce((sum, { weight }) => sum + weight, 0);
  return backends.find(({ weight }) => (left -= weight) < 0);
}

function headersOf(edits: readonly HeaderEdit[]): HttpHeaders {
  const headers = new Map<string, string>();
  for (const edit of edits) {
    const name = edit.name.toLowerCase();
    const present = edit.action === "add" ? headers.get(name) : undefined;
    if (edit.action === "remove") headers.delete(name);
    else headers.set(name, present === undefined ? edit.value : `${present}, ${edit.value}`);
  }
  return Object.fromEntries(headers);
}
