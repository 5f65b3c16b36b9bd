// Kubeconfig files, read the way kubectl reads them, with one addition: a cluster entry can be another address of the
// context's cluster, to fail over to (see `otherAddresses`). Pure: files that the configuration points to come in
// through `readFile`.
import { AppError, decodeBase64Loose, messageOf, text as decodeText } from "@keelson/base";
import type { ProxyChoice } from "@keelson/ports";
import { parseYaml } from "@keelson/process/yaml";

/**
 * API server addresses and credentials. Read the PEM fields on each use, since they may be rotated. `servers` has at
 * least one `https://host:port`, the current context's first.
 */
export type ClientConfig = {
  readonly servers: readonly string[];
  readonly ca: string | undefined;
  readonly certificate: string | undefined;
  readonly key: string | undefined;
  readonly token: string | undefined;
  /** Namespace of the current context. */
  readonly namespace: string | undefined;
  /** `tls-server-name`. */
  readonly serverName?: string | undefined;
  /** `proxy-url`. Without it, connections are direct. */
  readonly proxy?: ProxyChoice | undefined;
};

/** Reads a file the kubeconfig names; relative paths are relative to the kubeconfig. */
export type ReadFile = (path: string) => string;

/** Throws AppError `kubeconfig.invalid` with what is wrong. */
export function parseKubeconfig(text: string, readFile: ReadFile): ClientConfig {
  const root = record(parseFile(text), "the file");
  const contexts = named(root, "contexts", "context");
  const clusters = named(root, "clusters", "cluster");
  const users = named(root, "users", "user");
  const contextName = string(root["current-context"]) ?? [...contexts.keys()][0];
  const context = contextName === undefined ? undefined : contexts.get(contextName);
  if (context === undefined) throw invalid(`context "${contextName ?? ""}" is not defined`);
  const clusterName = string(context["cluster"]) ?? "";
  const cluster = clusters.get(clusterName);
  if (cluster === undefined) throw invalid(`cluster "${clusterName}" is not defined`);
  const server = string(cluster["server"]);
  if (server === undefined) throw invalid(`cluster "${clusterName}" has no server`);
  rejectUnsupported(cluster, `cluster "${clusterName}"`, ["insecure-skip-tls-verify"]);
  const ca = material(cluster, "certificate-authority", readFile);
  const servers = [...new Set([server, ...otherAddresses(cluster, { clusters, contexts })])];
  const userName = string(context["user"]);
  const user = userName === undefined ? {} : users.get(userName);
  if (user === undefined) throw invalid(`user "${userName ?? ""}" of context "${contextName ?? ""}" is not defined`);
  rejectUnsupported(user, `user "${userName ?? ""}"`, [
    "exec",
    "auth-provider",
    "username",
    "password",
    "as",
    "as-groups",
    "as-uid",
    "as-user-extra",
  ]);
  const [certificate, key] = [material(user, "client-certificate", readFile), material(user, "client-key", readFile)];
  if ((certificate === undefined) !== (key === undefined))
    throw invalid(`user "${userName ?? ""}" needs both client-certificate and client-key`);
  const tokenFile = string(user["tokenFile"]);
  return {
    servers: servers.map((address) => address.replace(/\/+$/, "")),
    ca,
    certificate,
    key,
    token: tokenFile === undefined ? string(user["token"]) : readFile(tokenFile).trim(),
    namespace: string(context["namespace"]),
    serverName: string(cluster["tls-server-name"]),
    proxy: proxyOf(cluster, clusterName),
  };
}

function proxyOf(cluster: Fields, name: string): ProxyChoice | undefined {
  const url = string(cluster["proxy-url"]);
  if (url === undefined) return undefined;
  if (/^(https?|socks5):\/\/[^/]/i.test(url)) return { url };
  throw invalid(`the proxy-url of cluster "${name}" must start with http://, https:// or socks5://`);
}

/**
 * The servers of the entries that differ from `own` only in their address, and that no context uses. Credentials are
 * sent to these, so a common CA alone is not enough: several clusters may have certificates of one company's CA. Without
 * a CA, nothing shows that two entries are the same cluster.
 */
function otherAddresses(
  own: Fields,
  { clusters, contexts }: Readonly<Record<"clusters" | "contexts", ReadonlyMap<string, Fields>>>,
): readonly string[] {
  if (string(own["certificate-authority-data"]) === undefined && string(own["certificate-authority"]) === undefined)
    return [];
  const used = new Set([...contexts.values()].map((context) => context["cluster"]));
  return [...clusters].flatMap(([name, other]) => {
    const address = string(other["server"]) ?? "";
    const isSame = connectionFields.every((field) => other[field] === own[field]);
    return isSame && !used.has(name) && address.startsWith("https://") ? [address] : [];
  });
}

const connectionFields = [
  "certificate-authority",
  "certificate-authority-data",
  "insecure-skip-tls-verify",
  "proxy-url",
  "tls-server-name",
];

/** Rejects unsupported settings that would change the client's identity or connection, rather than ignoring them. */
function rejectUnsupported(fields: Fields, owner: string, names: readonly string[]): void {
  const unsupported = names.filter(
    (name) => fields[name] !== undefined && fields[name] !== false && fields[name] !== "",
  );
  if (unsupported.length > 0) throw invalid(`${owner} uses unsupported settings: ${unsupported.join(", ")}`);
}

type Fields = Readonly<Record<string, unknown>>;

function parseFile(text: string): unknown {
  try {
    return parseYaml(text);
  } catch (error) {
    // The first line has the position. The others quote the file, which holds credentials.
    throw invalid(`not YAML: ${messageOf(error).split("\n", 1).join("").replace(/:$/, "")}`);
  }
}

function named(root: Fields, list: string, field: string): Map<string, Fields> {
  const entries = root[list];
  const found = new Map<string, Fields>();
  if (!Array.isArray(entries)) return found;
  for (const entry of entries) {
    const fields = record(entry, list);
    const name = string(fields["name"]);
    if (name !== undefined) found.set(name, record(fields[field] ?? {}, `${list}/${name}`));
  }
  return found;
}

function material(fields: Fields, name: string, readFile: ReadFile): string | undefined {
  const data = string(fields[`${name}-data`]);
  if (data !== undefined) {
    const bytes = decodeBase64Loose(data);
    if (bytes === undefined) throw invalid(`${name}-data is not base64`);
    return decodeText(bytes);
  }
  const path = string(fields[name]);
  return path === undefined ? undefined : readFile(path);
}

function record(value: unknown, what: string): Fields {
  if (typeof value !== "object" || value === null || Array.isArray(value)) throw invalid(`${what} is not a mapping`);
  return value as Fields;
}

function string(value: unknown): string | undefined {
  return typeof value === "string" && value !== "" ? value : undefined;
}

function invalid(problem: string): AppError {
  return new AppError("kubeconfig.invalid", `kubeconfig: ${problem}`);
}
