// The configuration of nginx for a set of Ingresses, with the defaults and annotations that ingress-nginx documents.
// nginx decides how requests are parsed, matched and proxied. Which rule, endpoint and certificate it is given is decided
// here, so for those the reference is this file's reading of ingress-nginx, not that program.
import type { EndpointSlice, Ingress, IngressBackend, Service } from "@keelson/api";

export const nginxPorts = { http: 10_080, https: 10_443 } as const;

export type NginxInput = {
  readonly address: string;
  readonly ingresses: readonly Ingress[];
  readonly services: readonly Service[];
  readonly slices: readonly EndpointSlice[];
  /** `namespace/secret` → a file with the certificate and its key. */
  readonly certificates: ReadonlyMap<string, string>;
  readonly defaultCertificate: string;
};

type Location = { readonly ingress: Ingress; readonly backend: IngressBackend };
type Server = {
  readonly locations: Map<string, Location>;
  fallback?: Location;
  certificate?: string | undefined;
  hasTls?: true;
};

const forwardedHeaders = {
  Host: "$asked_host",
  Upgrade: "$http_upgrade",
  Connection: "$upgrade_or_keep",
  Proxy: '""',
  "X-Request-ID": "$given_or_new_id",
  "X-Real-IP": "$remote_addr",
  "X-Forwarded-For": "$remote_addr",
  "X-Forwarded-Host": "$asked_host",
  "X-Forwarded-Port": "$public_port",
  "X-Forwarded-Proto": "$scheme",
  "X-Forwarded-Scheme": "$scheme",
  "X-Scheme": "$scheme",
  "X-Original-Forwarded-For": "$http_x_forwarded_for",
};

export function nginxConfig(input: NginxInput): string {
  const upstreams = new Map<string, string>();
  const servers = [...serversOf(input)].map(([host, server]) => serverBlock(host, server, { ...input, upstreams }));
  const headers = Object.entries(forwardedHeaders).flatMap(([name, value]) => [
    `proxy_set_header ${name} ${value};`,
    ...(/^X-/.test(name) ? [`grpc_set_header ${name} ${value};`] : []),
  ]);
  return `daemon off; user root; worker_processes 1; pid nginx.pid; error_log stderr notice;
events { worker_connections 4096; }
http {
access_log off; server_tokens off; server_names_hash_bucket_size 128;
${["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) => `${kind}_temp_path temp-${kind};`).join(" ")}
client_header_buffer_size 1k; large_client_header_buffers 4 8k; client_max_body_size 1m;
ssl_protocols TLSv1.2 TLSv1.3;
proxy_http_version 1.1; proxy_buffering off; proxy_buffer_size 4k; proxy_redirect off;
proxy_connect_timeout 5s; proxy_next_upstream error timeout; proxy_next_upstream_tries 3;
map $http_host $asked_host { default $http_host; "" $host; }
map $http_upgrade $upgrade_or_keep { default upgrade; "" ""; }
map $http_x_request_id $given_or_new_id { default $http_x_request_id; "" $request_id; }
map $scheme $public_port { http 80; https 443; }
${[...headers, ...upstreams.values(), ...servers].join("\n")}
}
`;
}

/** By host; the empty one is the default server. The oldest Ingress wins each conflict. */
function serversOf({ ingresses, certificates }: NginxInput): ReadonlyMap<string, Server> {
  const servers = new Map<string, Server>([["", { locations: new Map() }]]);
  const age = ({ metadata }: Ingress): number => Date.parse(metadata.creationTimestamp ?? "");
  for (const ingress of ingresses.toSorted((a, b) => age(a) - age(b))) {
    const { rules = [{ host: "", http: undefined }], defaultBackend, tls } = ingress.spec ?? {};
    for (const { host = "", http } of rules) {
      const server: Server = servers.get(host) ?? { locations: new Map() };
      servers.set(host, server);
      if (defaultBackend?.service !== undefined) server.fallback ??= { ingress, backend: defaultBackend };
      const secretName = tls?.find(({ hosts }) => hosts?.includes(host))?.secretName;
      if (secretName !== undefined) {
        server.hasTls = true;
        server.certificate ??= certificates.get(`${ingress.metadata.namespace}/${secretName}`);
      }
      for (const { path = "/", pathType, backend } of http?.paths ?? [])
        for (const match of backend.service === undefined ? [] : matchesOf(path, pathType, ingress))
          if (!server.locations.has(match) || pathType === "Exact") server.locations.set(match, { ingress, backend });
    }
  }
  return servers;
}

function matchesOf(path: string, pathType: string | undefined, ingress: Ingress): readonly string[] {
  if (annotation(ingress, "use-regex") === "true" || annotation(ingress, "rewrite-target") !== undefined)
    return [`~* "^${path}"`];
  if (pathType === "Exact") return [`= "${path}"`];
  const bare = path.replace(/\/$/, "");
  return pathType === "Prefix" && bare !== "" ? [`= "${bare}"`, `"${bare}/"`] : [`"${path}"`];
}

type Rendering = NginxInput & { readonly upstreams: Map<string, string> };

function serverBlock(host: string, server: Server, input: Rendering): string {
  const name = host.startsWith("*.") ? `"~^[\\w-]+${host.slice(1).replaceAll(".", "\\.")}$"` : host || "_";
  const isDefault = host === "" ? " default_server" : "";
  const certificate = server.certificate ?? input.defaultCertificate;
  const locations = new Map<string, Location | undefined>([['"/"', server.fallback], ...server.locations]);
  const blocks = [...locations].map(([match, location]) => {
    const directives = location === undefined ? ["return 404"] : directivesOf(match, location, server, input);
    return `  location ${match} { ${directives.map((line) => (line.endsWith("}") ? line : `${line};`)).join(" ")} }`;
  });
  const authentication = [...server.locations.values()]
    .map(({ ingress }) => annotation(ingress, "auth-url"))
    .find(Boolean);
  return `server {
  server_name ${name};
  listen ${input.address}:${nginxPorts.http}${isDefault}; listen ${input.address}:${nginxPorts.https} ssl http2${isDefault};
  ssl_certificate ${certificate}; ssl_certificate_key ${certificate};
  ${authentication === undefined ? "" : `location = /_authenticate { internal; proxy_pass ${authentication}; }`}
${blocks.join("\n")}
}`;
}

function directivesOf(match: string, location: Location, { hasTls }: Server, input: Rendering): readonly string[] {
  const value = (name: string): string | undefined => annotation(location.ingress, name);
  const when = (name: string, directives: (text: string) => readonly string[]): readonly string[] => {
    const text = value(name);
    return text === undefined ? [] : directives(text);
  };
  const redirects = value("force-ssl-redirect") === "true" || (hasTls === true && value("ssl-redirect") !== "false");
  const redirect = redirects ? ["if ($scheme = http) { return 308 https://$host$request_uri; }"] : [];
  const endpoints = endpointsOf(location, input);
  if (endpoints.length === 0) return [...redirect, "return 503"];
  const upstream = `to-${endpoints.join("-").replaceAll(/\W/g, "-")}`;
  const listed = endpoints.map((endpoint) => `server ${endpoint} max_fails=0;`).join(" ");
  input.upstreams.set(upstream, `upstream ${upstream} { ${listed} keepalive 32; }`);
  const protocol = value("backend-protocol")?.toLowerCase() ?? "http";
  return [
    ...redirect,
    ...when("denylist-source-range", (ranges) => ranges.split(",").map((range) => `deny ${range}`)),
    ...when("allowlist-source-range", (ranges) => [...ranges.split(",").map((range) => `allow ${range}`), "deny all"]),
    ...when("auth-url", () => ["auth_request /_authenticate"]),
    ...when("proxy-body-size", (size) => [`client_max_body_size ${size}`]),
    ...when("proxy-read-timeout", (seconds) => [`proxy_read_timeout ${seconds}s`]),
    ...when("rewrite-target", (target) => [`rewrite ${match.replace('~* "^', '"(?i)')} ${target} break`]),
    `${protocol.startsWith("grpc") ? "grpc" : "proxy"}_pass ${protocol}://${upstream}`,
  ];
}

/** Only ready endpoints. */
function endpointsOf({ ingress, backend }: Location, { services, slices }: NginxInput): readonly string[] {
  const { namespace } = ingress.metadata;
  const { name, port: asked } = backend.service ?? {};
  const spec = services.find(({ metadata }) => metadata.namespace === namespace && metadata.name === name)?.spec;
  const port = spec?.ports?.find((one) => one.port === asked?.number || one.name === (asked?.name ?? false));
  if (spec?.type === "ExternalName") return [`${spec.externalName}:${port?.targetPort ?? asked?.number}`];
  if (port === undefined) return [];
  return slices
    .filter(
      ({ metadata }) => metadata.namespace === namespace && metadata.labels?.["kubernetes.io/service-name"] === name,
    )
    .flatMap(({ endpoints, ports }) => {
      const target = ports?.find((one) => one.name === (port.name ?? ""))?.port;
      const ready = (endpoints ?? []).filter(({ conditions }) => conditions?.ready !== false);
      return target === undefined ? [] : ready.map(({ addresses }) => `${addresses[0]}:${target}`);
    });
}

function annotation({ metadata }: Ingress, name: string): string | undefined {
  return metadata.annotations?.[`nginx.ingress.kubernetes.io/${name}`];
}
