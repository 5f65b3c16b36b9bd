// Selects registry credentials from a pod's image pull secrets. The secrets hold Docker configs, keyed by a host, a
// URL, a host with a path, or a host name with wildcards.
import { isJsonObject, type Secret } from "@keelson/api";
import { decodeBase64Loose, jsonFields, text } from "@keelson/base";

export type RegistryCredential = {
  readonly username: string;
  readonly password: string;
  readonly identityToken: string;
};

type Entry = { readonly address: string; readonly login: RegistryCredential };

/** Credentials that match the image, in the order to try them: most specific address first. */
export function registryCredentials(image: string, secrets: readonly Secret[]): readonly RegistryCredential[] {
  const wanted = addressOf(image);
  return secrets
    .flatMap(entriesOf)
    .filter(({ address }) => fits(wanted, address))
    .sort((a, b) => b.address.length - a.address.length)
    .map(({ login }) => login);
}

/** An image's name without its tag or digest, as a credential provider gets it: `docker.io/library/nginx`. */
export function repositoryOf(image: string): string {
  return addressOf(image)
    .replace(/^index\.(?=docker\.io\/)/, "")
    .replace(/^docker\.io\/(?=[^/]+$)/, "$&library/");
}

/**
 * Whether a credential provider's pattern covers a repository: as many DNS labels, each of which may have wildcards, the
 * same port, and a path that is a prefix.
 */
export function matchesImage(pattern: string, repository: string): boolean {
  const split = (address: string) => {
    const [, host = "", port = "", path = ""] = /^([^/]*?)(:\d+)?(\/.*)?$/s.exec(address) ?? [];
    return { labels: host.toLowerCase().split("."), port, path };
  };
  const [wanted, given] = [split(repository), split(pattern)];
  if (wanted.port !== given.port || wanted.labels.length !== given.labels.length) return false;
  return (
    wanted.path.startsWith(given.path) && given.labels.every((label, i) => partFits(wanted.labels[i] ?? "", label))
  );
}

/** Those of a provider's credentials, by pattern, that match the repository, in upstream's order: reverse alphabetical. */
export function matchingCredentials(
  repository: string,
  byPattern: ReadonlyMap<string, RegistryCredential>,
): readonly RegistryCredential[] {
  return [...byPattern]
    .map(([pattern, login]) => ({ address: plainAddress(pattern), login }))
    .filter(({ address }) => matchesImage(address, repository))
    .sort((a, b) => (a.address < b.address ? 1 : -1))
    .map(({ login }) => login);
}

/** An image's `registry/path`; the default registry is Docker Hub. */
function addressOf(image: string): string {
  const [first = "", ...rest] = image
    .replace(/@.*$/, "")
    .replace(/:[^/:]*$/, "")
    .split("/");
  const hasRegistry = rest.length > 0 && (/[.:]/.test(first) || first === "localhost");
  return hasRegistry ? [first, ...rest].join("/") : `docker.io/${[first, ...rest].join("/")}`;
}

function entriesOf({ type, data = {} }: Secret): readonly Entry[] {
  const key = type === "kubernetes.io/dockercfg" ? ".dockercfg" : ".dockerconfigjson";
  const parsed = jsonFields(decoded(data[key] ?? ""));
  const logins = key === ".dockercfg" ? parsed : recordIn(parsed, "auths");
  return Object.entries(logins).flatMap(([address, value]) => {
    const login = loginIn(value);
    return login === undefined ? [] : { address: plainAddress(address), login };
  });
}

/** Strips the scheme, API version path and trailing slash, and normalizes Docker Hub's aliases. */
function plainAddress(address: string): string {
  const plain = address
    .trim()
    .toLowerCase()
    .replace(/^https?:\/\//, "")
    .replace(/\/v[12]\/?$/, "")
    .replace(/\/+$/, "");
  return /^(index\.docker\.io|registry-1\.docker\.io)(?=\/|$)/.test(plain)
    ? plain.replace(/^[^/]+/, "docker.io")
    : plain;
}

function fits(wanted: string, address: string): boolean {
  const [wantedHost = "", ...wantedPath] = wanted.split("/");
  const [host = "", ...path] = address.split("/");
  const [wantedParts, parts] = [wantedHost.toLowerCase().split("."), host.split(".")];
  if (wantedParts.length !== parts.length) return false;
  if (!parts.every((part, i) => partFits(wantedParts[i] ?? "", part))) return false;
  return path.every((part, i) => wantedPath[i] === part);
}

/** `*` matches any characters within one DNS label. */
function partFits(wanted: string, pattern: string): boolean {
  const pieces = pattern.split("*");
  if (pieces.length === 1) return wanted === pattern;
  const [first = "", ...rest] = pieces;
  const last = rest.pop() ?? "";
  if (!wanted.startsWith(first) || !wanted.endsWith(last) || wanted.length < first.length + last.length) return false;
  let at = first.length;
  for (const piece of rest) {
    const found = wanted.indexOf(piece, at);
    if (found < 0 || found + piece.length > wanted.length - last.length) return false;
    at = found + piece.length;
  }
  return true;
}

function loginIn(value: unknown): RegistryCredential | undefined {
  const entry = isJsonObject(value) ? value : {};
  const field = (name: string): string => (typeof entry[name] === "string" ? entry[name] : "");
  const [username = "", ...password] = decoded(field("auth")).split(":");
  const login = {
    username: field("username") || username,
    password: field("password") || password.join(":"),
    identityToken: field("identitytoken"),
  };
  return login.username === "" && login.identityToken === "" ? undefined : login;
}

function decoded(base64: string): string {
  const bytes = decodeBase64Loose(base64);
  return bytes === undefined ? "" : text(bytes);
}

function recordIn(value: Readonly<Record<string, unknown>>, name: string): Readonly<Record<string, unknown>> {
  const inner = value[name];
  return isJsonObject(inner) ? inner : {};
}
