// The one loader of kubeconfigs. It reads them as kubectl does, with one addition: a cluster entry can be another address
// of the context's cluster, to fail over to (failover-addresses.ts). Files and plug-ins are reached through the arguments.
// A component takes less than a person: it verifies its server, and has a certificate or a token of its own.
// Every function throws AppError `kubeconfig.invalid` with what is wrong, or what `readFile` throws.
import { isJsonObject, type JsonValue } from "@keelson/api";
import { decodeBase64Loose, encodeBase64, text as decodeText, utf8 } from "@keelson/base";
import type { ProxyChoice, Terminal } from "@keelson/ports";
import {
  type Credentials,
  type PluginCluster,
  runCredentialPlugin,
  startCredentialPlugin,
} from "./credential-plugin.ts";
import { failoverAddresses } from "./failover-addresses.ts";
import { type Impersonation, impersonationOf } from "./identity.ts";
import {
  type Entry,
  findEntry,
  invalid,
  type KubeconfigFile,
  parseFile,
  resolvePath,
  setting,
} from "./kubeconfig-files.ts";
import { type OidcRenewal, withoutAuthProvider } from "./oidc-provider.ts";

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
  /** `insecure-skip-tls-verify`. */
  readonly isUnverified?: boolean;
  /** `username:password` in base64. */
  readonly basicAuth?: string | undefined;
  readonly impersonation?: Impersonation | undefined;
  /** Set for a person's kubeconfig, whose requests follow redirects as kubectl's do. `loginAdvice` explains a 401. */
  readonly person?: { readonly acceptsGzip: boolean; readonly loginAdvice: string } | undefined;
  /** Set if the credentials come from a plug-in. */
  readonly expiresAtMs?: number | undefined;
  /** Gets new credentials after a rejection. True if they differ. */
  readonly renew?: (() => boolean | Promise<boolean>) | undefined;
};

export type ReadFile = (path: string) => string;

export type KubeconfigOptions = {
  readonly readFile: ReadFile;
  /** By default the current context. */
  readonly context?: string | undefined;
  /** Runs `exec` credential plug-ins. Without it, they are rejected. */
  readonly terminal?: Terminal | undefined;
  /** Without it, the ID token of `auth-provider: oidc` is not renewed. */
  readonly oidc?: OidcRenewal | undefined;
};

/** A component's kubeconfig. Without a current context, the first is used. */
export function loadKubeconfig(path: string, readFile: ReadFile): ClientConfig {
  return componentConfig(parseFile(readFile(path), path), readFile);
}

/** Like `loadKubeconfig`. Paths in the text are passed to `readFile` as they are. */
export function parseKubeconfig(text: string, readFile: ReadFile): ClientConfig {
  return componentConfig(parseFile(text), readFile);
}

/** A person's kubeconfigs, merged in order. Without a `proxy-url`, the environment chooses the proxy. */
export function loadUserKubeconfig(paths: readonly string[], options: KubeconfigOptions): ClientConfig {
  const { config, plugin } = userConfig(paths, options);
  return plugin === undefined
    ? config
    : withCredentials(config, plugin.user, runCredentialPlugin(plugin.terminal, plugin.user, plugin.cluster));
}

/** Like `loadUserKubeconfig`, but a plug-in that waits for a login does not block the process. */
export async function reloadUserKubeconfig(
  paths: readonly string[],
  options: KubeconfigOptions,
): Promise<ClientConfig> {
  const { config, plugin } = userConfig(paths, options);
  if (plugin === undefined) return config;
  return withCredentials(
    config,
    plugin.user,
    await startCredentialPlugin(plugin.terminal, plugin.user, plugin.cluster),
  );
}

/** The context that `loadUserKubeconfig` uses if none is given. */
export function currentContextOf(paths: readonly string[], readFile: ReadFile): string | undefined {
  return paths.map((path) => parseFile(readFile(path), path).currentContext).find((name) => name !== undefined);
}

/** The server of a context, by default of the current one, as the kubeconfig spells it. No credential is loaded. */
export function serverOfContext(paths: readonly string[], { readFile, context }: KubeconfigOptions): string {
  const files = paths.map((path) => parseFile(readFile(path), path));
  const { cluster } = chooseEntries(files, context);
  const server = setting(cluster.fields, "server");
  if (server === undefined) throw invalid(`${cluster.title} has no server`);
  return server;
}

/** `plugin` is set if the credentials are still to be fetched. */
type StoredConfig = {
  readonly config: ClientConfig;
  readonly plugin: { readonly terminal: Terminal; readonly user: Entry; readonly cluster: PluginCluster } | undefined;
};

/** A context and its cluster. */
type Chosen = Readonly<Record<"context" | "cluster", Entry>> & { readonly files: readonly KubeconfigFile[] };

function userConfig(paths: readonly string[], options: KubeconfigOptions): StoredConfig {
  const { readFile, terminal } = options;
  const files = paths.map((path) => parseFile(readFile(path), path));
  const chosen = chooseEntries(files, options.context);
  const { cluster } = chosen;
  const connection = personalConnection(chosen, options);
  // As in kubectl, no credential is sent in the clear.
  if (!usesTls(connection))
    return { config: { ...connection, certificate: undefined, key: undefined, token: undefined }, plugin: undefined };
  const user = withoutAuthProvider(userOf(chosen), options.oidc);
  if (terminal === undefined) rejectUnsupported(user, ["exec"]);
  const stored = storedCredentials(user, readFile);
  const basicAuth = basicAuthOf(user);
  if (basicAuth !== undefined && stored.token !== undefined)
    throw invalid(`${user.title} has both a token and a username`);
  // As in kubectl, a stored credential takes precedence over the plug-in.
  const needsPlugin = isSet(user.fields["exec"]) && (stored.token ?? stored.certificate ?? basicAuth) === undefined;
  if (!needsPlugin || terminal === undefined)
    return { config: withCredentials({ ...connection, basicAuth }, user, stored), plugin: undefined };
  const plugin = { terminal, user, cluster: { fields: cluster.fields, ca: connection.ca } };
  return { config: { ...connection, ...stored }, plugin };
}

function personalConnection(chosen: Chosen, { readFile, terminal }: KubeconfigOptions): Connection {
  const { cluster } = chosen;
  // kubectl takes `host:port` for plain HTTP.
  const server = setting(cluster.fields, "server")?.replace(/^[^/]+$/, "http://$&");
  const connection = connectionOf(
    { ...chosen, cluster: { ...cluster, fields: { ...cluster.fields, server } } },
    readFile,
  );
  const isUnverified = usesTls(connection) && cluster.fields["insecure-skip-tls-verify"] === true;
  if (isUnverified && connection.ca !== undefined)
    throw invalid(`${cluster.title} has both a certificate authority and insecure-skip-tls-verify`);
  if (isUnverified)
    terminal?.warn?.(`${cluster.title} has insecure-skip-tls-verify, so its server's certificate is not verified`);
  const user = userOf(chosen);
  const loginAdvice = usesTls(connection)
    ? `the server rejects the credentials of ${user.title}. They may have expired: log in again`
    : `credentials are sent only over https, and ${cluster.title} has an http:// server`;
  return {
    ...connection,
    proxy: connection.proxy ?? "environment",
    isUnverified,
    impersonation: impersonationOf(user),
    person: { acceptsGzip: cluster.fields["disable-compression"] !== true, loginAdvice },
  };
}

function componentConfig(file: KubeconfigFile, readFile: ReadFile): ClientConfig {
  const chosen = chooseEntries([file], file.currentContext ?? [...file.context.keys()][0]);
  rejectUnsupported(chosen.cluster, ["insecure-skip-tls-verify"]);
  const connection = connectionOf(chosen, readFile);
  const user = userOf(chosen);
  rejectUnsupported(user, personalLogins);
  return withCredentials(connection, user, storedCredentials(user, readFile));
}

function chooseEntries(files: readonly KubeconfigFile[], contextName: string | undefined): Chosen {
  const name = contextName ?? files.find((file) => file.currentContext !== undefined)?.currentContext;
  if (name === undefined) throw invalid("current-context is not set");
  const context = findEntry(files, "context", name);
  const cluster = findEntry(files, "cluster", setting(context.fields, "cluster") ?? "");
  return { files, context, cluster };
}

function userOf({ files, context }: Chosen): Entry {
  const userName = setting(context.fields, "user");
  return userName === undefined ? { ...context, fields: {} } : findEntry(files, "user", userName, context);
}

type Connection = Omit<ClientConfig, keyof Credentials>;

function connectionOf({ files, context, cluster }: Chosen, readFile: ReadFile): Connection {
  const server = setting(cluster.fields, "server");
  if (server === undefined) throw invalid(`${cluster.title} has no server`);
  const ca = material(cluster, "certificate-authority", readFile);
  if (!isServerUrl(server)) throw invalid(`the server of ${cluster.title} is not an http:// or https:// URL`);
  const others = failoverAddresses(setting(context.fields, "cluster") ?? "", cluster, files).filter(isServerUrl);
  return {
    servers: [...new Set([server, ...others])].map((address) => address.replace(/\/+$/, "")),
    ca,
    namespace: setting(context.fields, "namespace"),
    serverName: setting(cluster.fields, "tls-server-name"),
    proxy: proxyOf(cluster),
  };
}

function usesTls({ servers }: Connection): boolean {
  return servers.every((server) => /^https:/i.test(server));
}

function basicAuthOf({ fields }: Entry): string | undefined {
  const username = setting(fields, "username");
  return username && encodeBase64(utf8(`${username}:${setting(fields, "password") ?? ""}`));
}

function storedCredentials(user: Entry, readFile: ReadFile): Credentials {
  const tokenFile = setting(user.fields, "tokenFile");
  return {
    certificate: material(user, "client-certificate", readFile),
    key: material(user, "client-key", readFile),
    token: tokenFile === undefined ? setting(user.fields, "token") : readFile(resolvePath(user, tokenFile)).trim(),
  };
}

function withCredentials(connection: Connection, user: Entry, credentials: Credentials): ClientConfig {
  if ((credentials.certificate === undefined) !== (credentials.key === undefined))
    throw invalid(`${user.title} needs both client-certificate and client-key`);
  return { ...connection, ...credentials };
}

const personalLogins = ["exec", "auth-provider", "username", "password", "as", "as-groups", "as-uid", "as-user-extra"];

function proxyOf({ fields, title }: Entry): ProxyChoice | undefined {
  const url = setting(fields, "proxy-url");
  if (url === undefined) return undefined;
  if (/^(https?|socks5):\/\/[^/]/i.test(url)) return { url };
  throw invalid(`the proxy-url of ${title} must start with http://, https:// or socks5://`);
}

function isServerUrl(address: string): boolean {
  const parts = /^https?:\/\/(?:[^/@]*@)?(?:[^\s/?#:[\]]+|\[[\da-f:.]+\])(?::(\d*))?(?:[/?#]|$)/i.exec(address);
  return parts !== null && Number(parts[1] ?? 0) <= 65_535;
}

/** Rejects unsupported settings that would change the client's identity or connection, rather than ignoring them. */
function rejectUnsupported({ fields, title }: Entry, names: readonly string[]): void {
  const unsupported = names.filter((name) => isSet(fields[name]));
  if (unsupported.length > 0) throw invalid(`${title} uses unsupported settings: ${unsupported.join(", ")}`);
}

function isSet(value: JsonValue | undefined): boolean {
  return isJsonObject(value) || Array.isArray(value) ? Object.keys(value).length > 0 : Boolean(value);
}

function material(entry: Entry, name: string, readFile: ReadFile): string | undefined {
  const data = setting(entry.fields, `${name}-data`);
  if (data !== undefined) {
    const bytes = decodeBase64Loose(data);
    if (bytes === undefined) throw invalid(`${name}-data is not base64`);
    return decodeText(bytes);
  }
  const path = setting(entry.fields, name);
  return path === undefined ? undefined : readFile(resolvePath(entry, path));
}
