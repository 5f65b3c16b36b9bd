// Reads and validates CredentialProviderConfig files (kubelet.config.k8s.io), by upstream's rules.
import { isJsonObject, type JsonObject, parseYaml } from "@keelson/api";
import { AppError, parseDuration, text } from "@keelson/base";
import type { FileTree } from "@keelson/ports";
import type { CredentialProviderPaths } from "./flags.ts";

export type ProviderConfig = {
  readonly name: string;
  readonly program: string;
  readonly apiVersion: string;
  readonly matchImages: readonly string[];
  readonly defaultCacheMs: number;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly token: TokenAttributes | undefined;
};

/** The provider gets a token of the pod's service account. */
export type TokenAttributes = {
  readonly audience: string;
  readonly cacheType: "Token" | "ServiceAccount";
  readonly requiresServiceAccount: boolean;
  readonly requiredAnnotations: readonly string[];
  readonly optionalAnnotations: readonly string[];
};

const versions = ["v1", "v1beta1", "v1alpha1"];
const providerFields = ["name", "apiVersion", "matchImages", "defaultCacheDuration", "args", "env", "tokenAttributes"];
const [requiredKeys, optionalKeys] = ["requiredServiceAccountAnnotationKeys", "optionalServiceAccountAnnotationKeys"];
const tokenFields = ["serviceAccountTokenAudience", "cacheType", "requireServiceAccount", requiredKeys, optionalKeys];

/** Throws AppError `kubelet.credential-provider`, which names the file and the field. */
export async function readProviders(
  files: Pick<FileTree, "list" | "look" | "read">,
  { config, binDir }: CredentialProviderPaths,
): Promise<readonly ProviderConfig[]> {
  const facts = await files.look(config, { follow: true });
  if (facts === undefined) throw invalid(config, "does not exist");
  const paths =
    facts.kind === "directory"
      ? (await files.list(config)).filter((name) => /\.(json|ya?ml)$/.test(name)).map((name) => `${config}/${name}`)
      : [config];
  const providers: ProviderConfig[] = [];
  for (const path of paths.toSorted())
    providers.push(...parseFile(text(await files.read(path, { follow: true })), path, binDir));
  if (providers.length === 0) throw invalid(config, "names no provider");
  for (const provider of providers) {
    if (providers.some((other) => other !== provider && other.name === provider.name))
      throw invalid(config, `names the provider ${provider.name} twice`);
    const program = await files.look(provider.program, { follow: true });
    if (program?.kind !== "file" || (program.mode & 0o111) === 0)
      throw invalid(`the credential provider ${provider.program}`, "is not an executable file");
  }
  return providers;
}

function parseFile(contents: string, path: string, binDir: string): readonly ProviderConfig[] {
  const parsed = parseYaml(contents);
  // The parser's message can quote a line with a password.
  if (!parsed.ok) throw invalid(path, `is not valid YAML: ${parsed.message.split("\n")[0]}`);
  const file = mapAt(parsed.value, path, ["apiVersion", "kind", "providers"]);
  oneOf(file["kind"], `${path}: kind`, ["CredentialProviderConfig"]);
  oneOf(
    file["apiVersion"],
    `${path}: apiVersion`,
    versions.map((version) => `kubelet.config.k8s.io/${version}`),
  );
  return listAt(file["providers"], `${path}: providers`, (value, at) => parseProvider(value, at, binDir));
}

function parseProvider(value: unknown, at: string, binDir: string): ProviderConfig {
  const fields = mapAt(value, at, providerFields);
  const name = stringAt(fields["name"], `${at}.name`);
  if (/[/ ]|^\.{0,2}$/.test(name)) throw invalid(`${at}.name`, "must be a file name without spaces");
  const apiVersions = versions.map((version) => `credentialprovider.kubelet.k8s.io/${version}`);
  const apiVersion = oneOf(fields["apiVersion"], `${at}.apiVersion`, apiVersions);
  const matchImages = listAt(fields["matchImages"], `${at}.matchImages`, stringAt);
  if (
    matchImages.length === 0 ||
    !matchImages.every((pattern) => /^([\w*.-]+|\[[\da-f:]+\])(:\d+)?(\/\S*)?$/i.test(pattern))
  )
    throw invalid(`${at}.matchImages`, "must list patterns such as *.example.com:5000/team");
  const defaultCacheMs = parseDuration(stringAt(fields["defaultCacheDuration"], `${at}.defaultCacheDuration`)) ?? -1;
  if (defaultCacheMs < 0) throw invalid(`${at}.defaultCacheDuration`, "must be a duration such as 12h or 0s");
  const variables = listAt(fields["env"], `${at}.env`, (item, path) => {
    const variable = mapAt(item, path, ["name", "value"]);
    return [stringAt(variable["name"], `${path}.name`), stringAt(variable["value"] ?? "", `${path}.value`)] as const;
  });
  const attributes = fields["tokenAttributes"] ?? undefined;
  if (attributes !== undefined && apiVersion !== apiVersions[0])
    throw invalid(`${at}.tokenAttributes`, `needs the apiVersion ${apiVersions[0]}`);
  return {
    name,
    program: `${binDir}/${name}`,
    apiVersion,
    matchImages,
    defaultCacheMs,
    args: listAt(fields["args"], `${at}.args`, stringAt),
    env: Object.fromEntries(variables),
    token: attributes === undefined ? undefined : parseTokenAttributes(attributes, `${at}.tokenAttributes`),
  };
}

function parseTokenAttributes(value: unknown, at: string): TokenAttributes {
  const fields = mapAt(value, at, tokenFields);
  const audience = stringAt(fields["serviceAccountTokenAudience"], `${at}.serviceAccountTokenAudience`);
  if (audience === "") throw invalid(`${at}.serviceAccountTokenAudience`, "must not be empty");
  const requiresServiceAccount = oneOf(fields["requireServiceAccount"], `${at}.requireServiceAccount`, [true, false]);
  const requiredAnnotations = listAt(fields[requiredKeys], `${at}.${requiredKeys}`, stringAt);
  const optionalAnnotations = listAt(fields[optionalKeys], `${at}.${optionalKeys}`, stringAt);
  if (requiredAnnotations.length > 0 && !requiresServiceAccount)
    throw invalid(`${at}.${requiredKeys}`, "needs requireServiceAccount: true");
  const keys = [...requiredAnnotations, ...optionalAnnotations];
  if (new Set(keys).size < keys.length) throw invalid(at, "lists an annotation twice");
  const cacheType = oneOf(fields["cacheType"], `${at}.cacheType`, ["Token", "ServiceAccount"] as const);
  return { audience, cacheType, requiresServiceAccount, requiredAnnotations, optionalAnnotations };
}

function mapAt(value: unknown, at: string, fields: readonly string[]): JsonObject {
  if (!isJsonObject(value)) throw invalid(at, "must be a map");
  const unknown = Object.keys(value).find((name) => !fields.includes(name));
  if (unknown !== undefined) throw invalid(at, `has the unknown field ${JSON.stringify(unknown)}`);
  return value;
}

function listAt<T>(value: unknown, at: string, parse: (item: unknown, at: string) => T): readonly T[] {
  if (value === undefined || value === null) return [];
  if (!Array.isArray(value)) throw invalid(at, "must be a list");
  return value.map((item: unknown, i) => parse(item, `${at}[${i}]`));
}

function stringAt(value: unknown, at: string): string {
  if (typeof value !== "string") throw invalid(at, value === undefined ? "is required" : "must be a string");
  return value;
}

function oneOf<T>(value: unknown, at: string, choices: readonly T[]): T {
  const found = choices.find((choice) => choice === value);
  if (found === undefined) throw invalid(at, `must be ${choices.join(" or ")}`);
  return found;
}

function invalid(what: string, problem: string): AppError {
  return new AppError("kubelet.credential-provider", `${what} ${problem}`);
}
