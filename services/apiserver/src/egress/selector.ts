// --egress-selector-config-file: sends the connections to the cluster, or those to the control plane, through an HTTP
// CONNECT proxy such as Konnectivity. A route that this server cannot take is an error, since the traffic would bypass it.
import { type ConfigFields, readConfigFile } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { HttpClient, ProxyChoice } from "@keelson/ports";

/** The proxy of each network that the file names; undefined for a direct connection. */
export type EgressRoutes = ReadonlyMap<string, ProxyChoice | undefined>;

type ReadFile = (path: string) => string;

const expected = { group: "apiserver.k8s.io", kind: "EgressSelectorConfiguration", versions: ["v1beta1", "v1alpha1"] };

/** Throws AppError `file.invalid`, or what `readFile` throws. */
export function readEgressRoutes(path: string, readFile: ReadFile): EgressRoutes {
  const routes = readConfigFile(readFile(path), expected, (fields) => {
    const found = new Map<string, ProxyChoice | undefined>();
    for (const selection of fields.children("egressSelections")) {
      const name = selection.required("name").toLowerCase();
      if (!["cluster", "controlplane", "etcd"].includes(name))
        selection.refuse("name", `Unsupported value: "${name}": supported values: "cluster", "controlplane", "etcd"`);
      if (found.has(name)) selection.refuse("name", `Duplicate value: "${name}"`);
      const connection = selection.child("connection");
      if (connection === undefined) selection.refuse("connection", "Required value");
      const proxy = connection && proxyOf(connection, readFile);
      if (name === "etcd" && proxy !== undefined)
        selection.refuse("connection", "the store can only be reached directly");
      found.set(name, proxy);
    }
    return found;
  });
  if (!routes.ok) throw new AppError("file.invalid", `${path}: ${routes.problems.join("; ")}`);
  return routes.value;
}

/** A client that takes the route of each origin's `network`. */
export function selectingEgress(http: HttpClient, routes: EgressRoutes): HttpClient {
  return {
    origin: (url, tls, options) => {
      const proxy = routes.get(options?.network ?? "");
      return http.origin(url, tls, proxy === undefined ? options : { ...options, proxy });
    },
  };
}

function proxyOf(connection: ConfigFields, readFile: ReadFile): ProxyChoice | undefined {
  const protocol = connection.oneOf("proxyProtocol", ["HTTPConnect", "Direct", "GRPC"]);
  const transport = connection.child("transport");
  if (protocol === "GRPC")
    connection.refuse(
      "proxyProtocol",
      "GRPC is not supported; use HTTPConnect, and Konnectivity's --mode=http-connect",
    );
  if (protocol === "Direct") {
    if (transport !== undefined) connection.refuse("transport", "must be absent for a direct connection");
    return undefined;
  }
  const tcp = transport?.child("tcp");
  const uds = transport?.child("uds");
  if ((tcp === undefined) === (uds === undefined)) connection.refuse("transport", "must have either tcp or uds");
  if (uds !== undefined) return { url: "http://localhost", tunnel: { socketPath: uds.required("udsName") } };
  return tcp && tcpProxyOf(tcp, readFile);
}

function tcpProxyOf(tcp: ConfigFields, readFile: ReadFile): ProxyChoice {
  const url = tcp.required("url");
  const tlsConfig = tcp.child("tlsConfig");
  if (!/^https?:\/\/[^/]/.test(url)) tcp.refuse("url", "must begin with http:// or https://");
  if (url.startsWith("https:") !== (tlsConfig !== undefined))
    tcp.refuse("tlsConfig", "must be present for https, and absent for http");
  if (tlsConfig === undefined) return { url, tunnel: {} };
  const contents = (path: string): string | undefined => (path === "" ? undefined : readFile(path));
  const tls = {
    ca: contents(tlsConfig.text("caBundle")),
    certificate: contents(tlsConfig.required("clientCert")),
    key: contents(tlsConfig.required("clientKey")),
    serverName: tlsConfig.text("tlsServerName") || undefined,
  };
  return { url, tunnel: { tls } };
}
