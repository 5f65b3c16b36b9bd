// Maps a request to its backend, with upstream's precedence: an exact host, then a wildcard, then no host; within a
// host the longest path, and Exact before Prefix; among equal rules the oldest Ingress.
import { type Ingress, type IngressBackend, keyOf, objectKey, type ObjectKey } from "@keelson/api";

export type Backend = {
  /** The Service's key. */
  readonly service: ObjectKey;
  /** Number or name of the Service's port. */
  readonly port: number | string;
};

export type Route = {
  /** Without a slash at its end, unless it is exact. */
  readonly path: string;
  readonly isExact: boolean;
  /** Undefined for a resource backend. */
  readonly backend: Backend | undefined;
  /** HTTP requests are redirected to HTTPS. */
  readonly redirectsToHttps: boolean;
};

/** The Ingress annotation that redirects HTTP to HTTPS. */
export const sslRedirectAnnotation = "ingress.keelson.dev/ssl-redirect";

export class RouteTable {
  readonly #hosts = new Map<string, Route[]>();
  readonly #fallback: Route | undefined;

  /** `ingresses`: all of one class. */
  constructor(ingresses: readonly Ingress[]) {
    for (const ingress of ingresses.toSorted(byAge)) {
      const redirectsToHttps = ingress.metadata.annotations?.[sslRedirectAnnotation] === "true";
      for (const { host = "", http } of ingress.spec?.rules ?? []) {
        const routes = this.#hosts.get(host.toLowerCase()) ?? [];
        this.#hosts.set(host.toLowerCase(), routes);
        // A rule without paths sends everything to the default backend.
        const everything = { path: "/", pathType: "Prefix", backend: ingress.spec?.defaultBackend };
        const paths = http?.paths ?? (everything.backend === undefined ? [] : [everything]);
        for (const { path = "/", pathType, backend } of paths) {
          const isExact = pathType === "Exact";
          const shown = isExact ? path : path.replace(/\/+$/, "");
          routes.push({ path: shown, isExact, backend: backendOf(ingress, backend), redirectsToHttps });
        }
      }
      const usual = ingress.spec?.defaultBackend;
      if (usual !== undefined)
        this.#fallback ??= { path: "", isExact: false, backend: backendOf(ingress, usual), redirectsToHttps };
    }
    for (const routes of this.#hosts.values()) routes.sort(byPrecedence);
  }

  /** `host` as the client sent it, `path` without the query. Undefined if no route matches. */
  find(host: string, path: string): Route | undefined {
    const name = host.toLowerCase().replace(/:\d+$/, "").replace(/\.$/, "");
    const dot = name.indexOf(".");
    const candidates = [name, ...(dot > 0 ? [`*${name.slice(dot)}`] : []), ""];
    for (const candidate of candidates) {
      const route = this.#hosts.get(candidate)?.find((one) => matches(one, path));
      if (route !== undefined) return route;
    }
    return this.#fallback;
  }
}

function matches({ path, isExact }: Route, asked: string): boolean {
  if (isExact) return asked === path;
  return asked.startsWith(path) && (asked.length === path.length || asked[path.length] === "/");
}

/** Keeps the order of equal ones: the sort is stable. */
function byPrecedence(a: Route, b: Route): number {
  return b.path.length - a.path.length || Number(b.isExact) - Number(a.isExact);
}

function byAge(a: Ingress, b: Ingress): number {
  const [first, second] = [a, b].map((one) => `${one.metadata.creationTimestamp ?? ""} ${keyOf(one)}`) as [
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
