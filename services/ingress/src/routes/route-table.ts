// Maps a request to its backend, with upstream's precedence: an exact host, then a wildcard, then no host; within a
// host the longest path, and Exact before Prefix; among equal rules the oldest Ingress. A default backend serves only
// the hosts of its own Ingress. A request for a host that has rules never leaves the namespaces of those rules.
import { type Ingress, type IngressBackend, keyOf, objectKey, type ObjectKey, type ObjectLike } from "@keelson/api";
import type { RE2JS } from "re2js";
import { type Annotations, readAnnotations } from "./annotations.ts";
import { compilePath, normalizePath } from "./paths.ts";

export type Backend = {
  /** The Service's key. */
  readonly service: ObjectKey;
  /** Number or name of the Service's port. */
  readonly port: number | string;
};

export type Route = {
  readonly namespace: string;
  /** A prefix has no slash at its end. */
  readonly path: string;
  readonly isExact: boolean;
  /** Set if `path` is a regular expression. */
  readonly pattern: RE2JS | undefined;
  /** Undefined for a resource backend. */
  readonly backend: Backend | undefined;
  /** HTTP requests are redirected to HTTPS. */
  readonly redirectsToHttps: boolean;
  readonly annotations: Annotations;
};

type Host = { readonly paths: Route[]; readonly defaults: Route[]; readonly namespaces: Set<string> };

export class RouteTable {
  readonly #hosts = new Map<string, Host>();

  /** `ingresses`: all of one class. */
  constructor(ingresses: readonly Ingress[]) {
    const tlsHosts = new Set(ingresses.flatMap(({ spec }) => spec?.tls?.flatMap(({ hosts = [] }) => hosts) ?? []));
    for (const ingress of ingresses.toSorted(byAge)) this.#add(ingress, tlsHosts);
    for (const { paths } of this.#hosts.values()) paths.sort(byPrecedence);
  }

  /** `host` as the client sent it, `path` normalized and without the query. Undefined if no route matches. */
  find(host: string, path: string): Route | undefined {
    const name = host.toLowerCase().replace(/:\d+$/, "").replace(/\.$/, "");
    const candidates = [name, wildcardOf(name), ""].flatMap((candidate) => this.#hosts.get(candidate) ?? []);
    const fits = (route: Route): boolean =>
      candidates[0]?.namespaces.has(route.namespace) === true && matches(route, path);
    for (const { paths, defaults } of candidates) {
      const route = paths.find(fits) ?? defaults.find(fits);
      if (route !== undefined) return route;
    }
    return undefined;
  }

  #add(ingress: Ingress, tlsHosts: ReadonlySet<string>): void {
    const annotations = readAnnotations(ingress);
    if (annotations.isCanary) return;
    const { namespace = "" } = ingress.metadata;
    const { rules = [], tls = [], defaultBackend } = ingress.spec ?? {};
    // An Ingress without rules has one for every host.
    for (const { host = "", http } of rules.length > 0 ? rules : [{ host: "", http: undefined }]) {
      const own = this.#hosts.get(host.toLowerCase()) ?? { paths: [], defaults: [], namespaces: new Set() };
      this.#hosts.set(host.toLowerCase(), own);
      own.namespaces.add(namespace);
      const hasTls = tls.length > 0 || tlsHosts.has(host) || tlsHosts.has(wildcardOf(host));
      const redirectsToHttps = annotations.redirect === "always" || (annotations.redirect === "with-tls" && hasTls);
      const common = { namespace, redirectsToHttps, annotations };
      for (const { path = "/", pathType, backend } of http?.paths ?? [])
        own.paths.push({ ...common, ...matchOf(path, pathType, annotations), backend: backendOf(ingress, backend) });
      if (defaultBackend !== undefined)
        own.defaults.push({ ...common, ...prefixMatch(""), backend: backendOf(ingress, defaultBackend) });
    }
  }
}

/** One sentence for each annotation and path of the Ingress that cannot be served. */
export function problemsOf(ingress: Ingress): readonly string[] {
  const { problems, usesRegex } = readAnnotations(ingress);
  const paths = usesRegex ? (ingress.spec?.rules ?? []).flatMap(({ http }) => http?.paths ?? []) : [];
  const invalid = paths.filter(({ path = "/" }) => compilePath(path) === undefined);
  return [
    ...problems,
    ...invalid.map(({ path }) => `path ${JSON.stringify(path)} is not an RE2 regular expression; its requests get 503`),
  ];
}

/** The wildcard host that covers `host`. */
export function wildcardOf(host: string): string {
  return host.replace(/^[^.]+(?=\.)/, "*");
}

type Match = Pick<Route, "path" | "isExact" | "pattern"> & { readonly annotations?: Annotations };

function matchOf(path: string, pathType: string | undefined, annotations: Annotations): Match {
  if (!annotations.usesRegex)
    return pathType === "Exact" ? { path: normalizePath(path), isExact: true, pattern: undefined } : prefixMatch(path);
  const pattern = compilePath(path);
  if (pattern !== undefined) return { path, isExact: false, pattern };
  // Close everything that starts as the expression does, so that no shorter rule serves it instead.
  const start = compilePath(/^[\w/-]*/.exec(path)?.[0] ?? "");
  return { path, isExact: false, pattern: start, annotations: { ...annotations, isClosed: true } };
}

function prefixMatch(path: string): Pick<Route, "path" | "isExact" | "pattern"> {
  return { path: normalizePath(path).replace(/\/$/, ""), isExact: false, pattern: undefined };
}

function matches({ path, isExact, pattern }: Route, asked: string): boolean {
  if (pattern !== undefined) return pattern.matcher(asked).find();
  if (isExact) return asked === path;
  return asked.startsWith(path) && (asked.length === path.length || asked[path.length] === "/");
}

/** Keeps the order of equal ones: the sort is stable. */
function byPrecedence(a: Route, b: Route): number {
  return b.path.length - a.path.length || Number(b.isExact) - Number(a.isExact);
}

/** Oldest first. */
export function byAge(a: ObjectLike, b: ObjectLike): number {
  const [first, second] = [a, b].map((one) => `${one.metadata?.creationTimestamp ?? ""} ${keyOf(one)}`) as [
    string,
    string,
  ];
  return first < second ? -1 : first > second ? 1 : 0;
}

function backendOf(ingress: Ingress, backend: IngressBackend | undefined): Backend | undefined {
  const service = backend?.service;
  const port = service?.port?.number ?? service?.port?.name;
  if (service === undefined || port === undefined) return undefined;
  return { service: objectKey(ingress.metadata.namespace, service.name), port };
}
