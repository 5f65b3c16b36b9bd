// Reads the AuthenticationConfiguration file (--authentication-config): JWT issuers, claim mappings, and the paths that
// allow anonymous requests. Expressions are compiled here, so that errors are reported at startup.
import type { ConfigFields, ConfigResult } from "@keelson/api";
import { readConfigFile } from "@keelson/api";
import { Cel, type CelProgram, type CelType } from "@keelson/cel";

/** Either a single claim, or a CEL expression over all claims. */
export type Mapping =
  | { readonly kind: "claim"; readonly claim: string; readonly prefix: string }
  | { readonly kind: "expression"; readonly program: CelProgram };

export type Rule = { readonly program: CelProgram; readonly message: string };

export type Issuer = {
  readonly url: string;
  /** If undefined, derived from the issuer URL. */
  readonly discoveryUrl: string | undefined;
  readonly ca: string | undefined;
  /** The egress selection through which the issuer is reached. */
  readonly network?: "cluster" | "controlplane" | undefined;
  readonly audiences: readonly string[];
  readonly algorithms: readonly string[];
  readonly requiredClaims: ReadonlyMap<string, string>;
  readonly claimRules: readonly Rule[];
  readonly username: Mapping;
  readonly groups: Mapping | undefined;
  readonly uid: Mapping | undefined;
  readonly extra: readonly { readonly key: string; readonly program: CelProgram }[];
  readonly userRules: readonly Rule[];
};

export type AnonymousRule = {
  readonly isEnabled: boolean;
  /** Empty means all paths. */ readonly paths: readonly string[];
};

export type AuthenticationFile = { readonly issuers: readonly Issuer[]; readonly anonymous: AnonymousRule | undefined };

const asymmetric = ["RS256", "RS384", "RS512", "ES256", "ES384", "ES512", "PS256", "PS384", "PS512"];
const issuersMax = 64;
const dyn: CelType = { kind: "dyn" };
const string: CelType = { kind: "string" };
const userType: CelType = {
  kind: "object",
  name: "kubernetes.UserInfo",
  fields: {
    username: string,
    uid: string,
    groups: { kind: "list", of: string },
    extra: { kind: "map", of: { kind: "list", of: string } },
  },
};

export function readAuthenticationFile(source: string): ConfigResult<AuthenticationFile> {
  const expected = {
    group: "apiserver.config.k8s.io",
    kind: "AuthenticationConfiguration",
    versions: ["v1", "v1beta1", "v1alpha1"],
  };
  return readConfigFile(source, expected, (fields) => {
    const overClaims = new Cel({ claims: { kind: "map", of: dyn } });
    const overUser = new Cel({ user: userType });
    const issuers = fields.children("jwt").map((entry) => issuerOf(entry, overClaims, overUser));
    if (issuers.length > issuersMax)
      fields.refuse("jwt", `Too many: ${issuers.length}: must have at most ${issuersMax} items`);
    for (const [index, { url }] of issuers.entries())
      if (issuers.findIndex((other) => other.url === url) !== index)
        fields.refuse(`jwt[${index}].issuer.url`, `Duplicate value: ${JSON.stringify(url)}`);
    const anonymous = fields.child("anonymous");
    const conditions = anonymous?.children("conditions").map((condition) => condition.required("path")) ?? [];
    if (anonymous !== undefined && !anonymous.flag("enabled") && conditions.length > 0)
      anonymous.refuse("conditions", "Invalid value: enabled should be set to true when conditions are defined");
    return {
      issuers,
      anonymous: anonymous === undefined ? undefined : { isEnabled: anonymous.flag("enabled"), paths: conditions },
    };
  });
}

function issuerOf(fields: ConfigFields, overClaims: Cel, overUser: Cel): Issuer {
  const issuer = fields.child("issuer");
  const mappings = fields.child("claimMappings");
  if (issuer === undefined) fields.refuse("issuer", "Required value");
  const url = issuer?.required("url") ?? "";
  if (url !== "" && !/^https:\/\/[^/?#@]+[^?#]*$/.test(url))
    issuer?.refuse(
      "url",
      `Invalid value: ${JSON.stringify(url)}: URL scheme must be https, without user, query and fragment`,
    );
  const audiences = issuer?.texts("audiences") ?? [];
  if (audiences.length === 0)
    issuer?.refuse(
      "audiences",
      "Required value: at least one jwt[0].issuer.audiences is required".replace("jwt[0]", fields.path),
    );
  issuer?.oneOf("audienceMatchPolicy", ["MatchAny"], "MatchAny");
  const required = new Map<string, string>();
  const claimRules: Rule[] = [];
  for (const rule of fields.children("claimValidationRules")) {
    const claim = rule.text("claim");
    const program = programOf(rule, "expression", overClaims, ["bool"]);
    if (claim !== "" && rule.has("expression"))
      rule.refuse("", "Invalid value: claim and expression can't both be set");
    else if (claim !== "") required.set(claim, rule.text("requiredValue"));
    else if (program === undefined) rule.refuse("", "Required value: claim or expression is required");
    else claimRules.push({ program, message: rule.text("message") });
  }
  const username = mappings === undefined ? undefined : mappingOf(mappings, "username", overClaims, ["string"]);
  if (username === undefined)
    fields.refuse("claimMappings.username", "Required value: claim or expression is required");
  const texts = (owner: ConfigFields | undefined, name: string): string | undefined => {
    const value = owner?.text(name) ?? "";
    return value === "" ? undefined : value;
  };
  return {
    url,
    discoveryUrl: texts(issuer, "discoveryURL"),
    ca: texts(issuer, "certificateAuthority"),
    network:
      texts(issuer, "egressSelectorType") === undefined
        ? undefined
        : issuer?.oneOf("egressSelectorType", ["cluster", "controlplane"]),
    audiences,
    algorithms: asymmetric,
    requiredClaims: required,
    claimRules,
    username: username ?? { kind: "claim", claim: "sub", prefix: "" },
    groups: mappings === undefined ? undefined : mappingOf(mappings, "groups", overClaims, ["string", "list"]),
    uid: mappings === undefined ? undefined : mappingOf(mappings, "uid", overClaims, ["string"]),
    extra: (mappings?.children("extra") ?? []).flatMap((entry) => {
      const key = entry.required("key");
      const program = programOf(entry, "valueExpression", overClaims, ["string", "list"]);
      if (key !== key.toLowerCase() || !key.includes("/"))
        entry.refuse("key", `Invalid value: ${JSON.stringify(key)}: key must be a lowercase domain-prefixed path`);
      return program === undefined ? [] : [{ key, program }];
    }),
    userRules: fields.children("userValidationRules").flatMap((rule) => {
      rule.required("expression");
      const program = programOf(rule, "expression", overUser, ["bool"]);
      return program === undefined ? [] : [{ program, message: rule.text("message") }];
    }),
  };
}

function mappingOf(
  owner: ConfigFields,
  name: string,
  cel: Cel,
  returns: readonly CelType["kind"][],
): Mapping | undefined {
  const fields = owner.child(name);
  if (fields === undefined) return undefined;
  const claim = fields.text("claim");
  const program = programOf(fields, "expression", cel, returns);
  const hasPrefix = fields.has("prefix");
  const prefix = fields.text("prefix");
  if (claim !== "" && fields.has("expression"))
    fields.refuse("", "Invalid value: claim and expression can't both be set");
  if (claim !== "" && name !== "uid" && !hasPrefix)
    fields.refuse(
      "prefix",
      "Required value: prefix is required when claim is set. It can be set to an empty string to disable prefixing",
    );
  if (program !== undefined) return { kind: "expression", program };
  return claim === "" ? undefined : { kind: "claim", claim, prefix };
}

function programOf(
  fields: ConfigFields,
  name: string,
  cel: Cel,
  returns: readonly CelType["kind"][],
): CelProgram | undefined {
  const expression = fields.text(name);
  if (expression === "") return undefined;
  const compiled = cel.compile(expression, { returns: [...returns, "dyn"] });
  if (compiled.ok) return compiled.program;
  fields.refuse(name, `Invalid value: ${JSON.stringify(expression)}: ${compiled.problem}`);
  return undefined;
}

export function mayBeAnonymousAt({ isEnabled, paths }: AnonymousRule, path: string): boolean {
  return isEnabled && (paths.length === 0 || paths.includes(path));
}

export type OidcFlags = {
  readonly issuerUrl: string;
  readonly clientId: string;
  readonly usernameClaim: string;
  readonly usernamePrefix: string;
  readonly groupsClaim: string;
  readonly groupsPrefix: string;
  readonly requiredClaims: readonly string[];
  readonly algorithms: readonly string[];
  readonly caFile: string | undefined;
};

/** The single issuer configured by the --oidc-* flags. */
export function issuerOfFlags(flags: OidcFlags, readFile: (path: string) => string): Issuer {
  const { usernamePrefix: given, usernameClaim } = flags;
  // Prefix usernames to avoid clashes between issuers. Email addresses are already unique.
  const usual = usernameClaim === "email" ? "" : `${flags.issuerUrl}#`;
  return {
    url: flags.issuerUrl,
    discoveryUrl: undefined,
    ca: flags.caFile === undefined ? undefined : readFile(flags.caFile),
    audiences: [flags.clientId],
    algorithms: flags.algorithms,
    requiredClaims: new Map(
      flags.requiredClaims.map((pair) => [pair.slice(0, pair.indexOf("=")), pair.slice(pair.indexOf("=") + 1)]),
    ),
    claimRules: [],
    username: { kind: "claim", claim: usernameClaim, prefix: given === "-" ? "" : given === "" ? usual : given },
    groups:
      flags.groupsClaim === "" ? undefined : { kind: "claim", claim: flags.groupsClaim, prefix: flags.groupsPrefix },
    uid: undefined,
    extra: [],
    userRules: [],
  };
}
