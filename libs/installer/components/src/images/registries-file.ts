// Parses a registries file in k3s' format. The files that it names are read at once, so that nodes need no copies of them.
import { X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";
import { isJsonObject, type JsonObject, parseYaml } from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";

/** With containerd's field names. */
export type RegistryAuth = Readonly<Partial<Record<"username" | "password" | "auth" | "identitytoken", string>>>;

/** Certificates and the key are PEM. */
export type RegistryTls = {
  readonly ca?: string;
  readonly certificate?: string;
  readonly key?: string;
  readonly skipVerify?: boolean;
};

export type RegistryConfig = { readonly auth?: RegistryAuth; readonly tls?: RegistryTls };

/** Keys are a registry's `host[:port]`, or `*` for all others. */
export type Registries = {
  /** The URLs of each registry's mirrors. */
  readonly mirrors: Readonly<Record<string, readonly string[]>>;
  readonly configs: Readonly<Record<string, RegistryConfig>>;
};

export const hostPattern: RegExp = /^(\*|([a-z0-9]([a-z0-9.-]*[a-z0-9])?|\[[0-9a-f:]+\])(:\d{1,5})?)$/i;

type ReadFile = (path: string) => string;

/** Throws AppError `images.registries`, which names the field. */
export function parseRegistries(text: string, readFile: ReadFile): Registries {
  const parsed = parseYaml(text);
  // The parser's message can quote a line with a password.
  if (!parsed.ok) throw invalid("the file", `is not valid YAML: ${parsed.message.split("\n")[0]}`);
  const [duplicate] = parsed.duplicates;
  if (duplicate !== undefined) throw invalid("the file", `has a field twice: ${duplicate}`);
  // The parser reads only the first.
  if (text.split(/^---/m).filter((part) => /^\s*[^#\s]/m.test(part)).length > 1)
    throw invalid("the file", "has several YAML documents; merge them into one");
  const file = mapAt(parsed.value, "the file", ["mirrors", "configs"]);
  const byHost = <T>(field: string, parse: (value: unknown, path: string) => T): Record<string, T> => {
    const entries = Object.entries(mapAt(file[field], field)).map(([host, value]) => {
      if (!hostPattern.test(host) || !URL.canParse(`https://${host}`))
        throw invalid(`${field}.${host}`, 'must be a host with an optional port, or "*"');
      return [host, parse(value, `${field}.${host}`)] as const;
    });
    return Object.fromEntries(entries);
  };
  const registries = {
    mirrors: byHost("mirrors", parseMirror),
    configs: byHost("configs", (value, path) => parseConfig(value, path, readFile)),
  };
  // A failed template or pipe gives such a file, which would otherwise remove all credentials.
  if (Object.keys({ ...registries.mirrors, ...registries.configs }).length === 0)
    throw invalid("the file", "names no registry; to remove the cluster's registries file, use --clear");
  if (registries.configs["*"]?.auth !== undefined)
    throw invalid("configs.*.auth", "is not supported: name each registry that may receive the credentials");
  return { ...registries, configs: { ...configsOfMirrors(registries), ...registries.configs } };
}

/** containerd looks a mirror up as its URL spells it: in lower case, without a default port, with a short IPv6 address. */
function configsOfMirrors({ mirrors, configs }: Registries): Record<string, RegistryConfig> {
  const entries = Object.values(mirrors)
    .flat()
    .flatMap((endpoint) => {
      const { protocol, host } = new URL(endpoint);
      const found = Object.entries(configs).find(([key]) => new URL(`${protocol}//${key}`).host === host);
      return found === undefined ? [] : [[host, found[1]] as const];
    });
  return Object.fromEntries(entries);
}

function parseMirror(value: unknown, path: string): readonly string[] {
  const { endpoint = [], rewrite } = mapAt(value, path, ["endpoint", "rewrite"]);
  if (rewrite !== undefined)
    throw invalid(
      `${path}.rewrite`,
      "is not supported by containerd; for a fixed prefix, use an endpoint such as https://HOST/v2/PREFIX",
    );
  if (!Array.isArray(endpoint)) throw invalid(`${path}.endpoint`, "must be a list of URLs");
  return endpoint.map((item: unknown) => {
    const scheme =
      typeof item === "string" && /^(localhost|127\.[\d.]+|\[::1\]):(?!443\b)/.test(item) ? "http" : "https";
    const url = typeof item === "string" ? URL.parse(item.includes("://") ? item : `${scheme}://${item}`) : null;
    if (url === null || !/^https?:$/.test(url.protocol) || url.username + url.password + url.search + url.hash !== "")
      throw invalid(`${path}.endpoint`, "must be a list of http or https URLs without credentials");
    return url.href.replace(/\/$/, "");
  });
}

function parseConfig(value: unknown, path: string, readFile: ReadFile): RegistryConfig {
  const config = mapAt(value, path, ["auth", "tls"]);
  const fields = Object.entries(
    mapAt(config["auth"], `${path}.auth`, ["username", "password", "auth", "identity_token"]),
  );
  const auth: RegistryAuth = Object.fromEntries(
    fields.map(([name, text]) => [name.replace("_", ""), stringAt(text, `${path}.auth.${name}`)]),
  );
  if ((auth.username === undefined) !== (auth.password === undefined))
    throw invalid(`${path}.auth`, "needs both username and password");
  return {
    ...(fields.length > 0 && { auth }),
    ...(config["tls"] !== undefined && { tls: parseTls(config["tls"], `${path}.tls`, readFile) }),
  };
}

function parseTls(value: unknown, path: string, readFile: ReadFile): RegistryTls {
  const tls = mapAt(value, path, ["ca_file", "cert_file", "key_file", "insecure_skip_verify"]);
  const read = (name: string): string | undefined =>
    tls[name] === undefined ? undefined : readFile(stringAt(tls[name], `${path}.${name}`));
  const [ca, certificate, key, skipVerify = false] = [
    read("ca_file"),
    read("cert_file"),
    read("key_file"),
    tls["insecure_skip_verify"],
  ];
  if (typeof skipVerify !== "boolean") throw invalid(`${path}.insecure_skip_verify`, "must be true or false");
  if ((certificate === undefined) !== (key === undefined)) throw invalid(path, "needs both cert_file and key_file");
  try {
    if (ca !== undefined) void new X509Certificate(ca);
    if (certificate !== undefined) createSecureContext({ cert: certificate, key });
  } catch (error) {
    throw invalid(path, `names a file that is not a usable PEM certificate or key: ${messageOf(error)}`);
  }
  return {
    skipVerify,
    ...(ca !== undefined && { ca }),
    ...(certificate !== undefined && key !== undefined && { certificate, key }),
  };
}

function mapAt(value: unknown, path: string, fields?: readonly string[]): JsonObject {
  if (value === undefined || value === null) return {};
  if (!isJsonObject(value)) throw invalid(path, "must be a map");
  const unknown = fields && Object.keys(value).find((name) => !fields.includes(name));
  if (unknown !== undefined) throw invalid(path, `has the unknown field ${JSON.stringify(unknown)}`);
  return value;
}

function stringAt(value: unknown, path: string): string {
  if (typeof value !== "string") throw invalid(path, "must be a string; put it in quotes");
  return value;
}

function invalid(path: string, problem: string): AppError {
  return new AppError("images.registries", `${path} ${problem}`);
}
