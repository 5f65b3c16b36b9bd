// Secrets of type kubernetes.io/service-account-token get a token that is valid as long as the Secret exists.
// Upstream's token controller adds it asynchronously; here it is added on creation.
import { encodeBase64, utf8 } from "@keelson/base";
import { isJsonObject, type KubeObject, objectAt, stringAt } from "@keelson/api";
import { withField, withMeta } from "@keelson/rest";
import type { TokenAuthenticator } from "../../auth/service-account-tokens.ts";
import { tokenSecondsMax } from "../../limits.ts";
import type { KindHooks } from "../../rest/kind-hooks.ts";
import type { ObjectStore } from "../../storage/object-store.ts";

export type SecretParts = {
  readonly config: { readonly apiAudiences: readonly string[]; readonly signingEndpoint?: string | undefined };
  readonly objects: ObjectStore;
  readonly tokens: TokenAuthenticator;
};

const accountAnnotation = "kubernetes.io/service-account.name";
const uidAnnotation = "kubernetes.io/service-account.uid";

export function secretHooks(parts: SecretParts): KindHooks {
  return { completeCreate: (secret, { warnings }) => withToken(parts, secret, warnings) };
}

async function withToken(parts: SecretParts, secret: KubeObject, warnings: string[]): Promise<KubeObject> {
  const isWanted = secret["type"] === "kubernetes.io/service-account-token";
  const data = objectAt(secret, "data");
  if (!isWanted || stringAt(data, "token") !== "") return secret;
  // Such a token never expires, and an external signer limits the lifetime of tokens.
  if (parts.config.signingEndpoint !== undefined) {
    warnings.push("this Secret gets no token, because an external signer signs the tokens; use `kubectl create token`");
    return secret;
  }
  const { namespace = "", name = "", uid = "", annotations = {} } = secret.metadata;
  const accountName = annotations[accountAnnotation] ?? "";
  const key = `/registry/serviceaccounts/${namespace}/${accountName}`;
  const account = parts.objects.cached(key) ?? (await parts.objects.fresh(key));
  if (account === undefined) return secret;
  const accountUid = account.object.metadata.uid ?? "";
  const { token } = await parts.tokens.issue({
    namespace,
    account: { name: accountName, uid: accountUid },
    audiences: parts.config.apiAudiences,
    seconds: tokenSecondsMax,
    bound: { kind: "Secret", name, uid },
    node: undefined,
  });
  const published = parts.objects.cached(`/registry/configmaps/${namespace}/kube-root-ca.crt`)?.object["data"];
  const ca = isJsonObject(published) ? stringAt(published, "ca.crt") : "";
  const filled = { "ca.crt": ca, namespace, token };
  const encoded = Object.fromEntries(Object.entries(filled).map(([field, text]) => [field, encodeBase64(utf8(text))]));
  return withMeta(withField(secret, "data", { ...data, ...encoded }), {
    annotations: { ...annotations, [uidAnnotation]: accountUid },
    // The Secret is garbage collected with its service account.
    ownerReferences: [{ apiVersion: "v1", kind: "ServiceAccount", name: accountName, uid: accountUid }],
  });
}
