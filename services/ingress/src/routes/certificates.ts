// Certificates by SNI server name, from the TLS Secrets of Ingresses. The oldest Ingress that names a host decides.
import { type Ingress, type IngressTLS, objectKey, type ObjectKey, type Secret } from "@keelson/api";
import { decodeBase64, text } from "@keelson/base";
import type { ServerCertificate } from "@keelson/ports";
import { byAge, wildcardOf } from "./route-table.ts";

export class Certificates {
  readonly #byName = new Map<string, ServerCertificate>();

  constructor(ingresses: readonly Ingress[], secretOf: (key: ObjectKey) => Secret | undefined) {
    const namespaceOf = new Map<string, string | undefined>();
    for (const { metadata, spec } of ingresses.toSorted(byAge)) {
      const ruleHosts = spec?.rules?.flatMap(({ host = "" }) => (host === "" ? [] : host)) ?? [];
      for (const { name, secretName } of namesOf(spec?.tls ?? [], ruleHosts)) {
        if (!namespaceOf.has(name)) namespaceOf.set(name, metadata.namespace);
        if (this.#byName.has(name) || namespaceOf.get(name) !== metadata.namespace) continue;
        const secret = secretOf(objectKey(metadata.namespace, secretName));
        const material = secret === undefined ? undefined : materialOf(secret);
        if (material !== undefined) this.#byName.set(name, material);
      }
    }
  }

  for(serverName: string): ServerCertificate | undefined {
    return this.#byName.get(serverName) ?? this.#byName.get(wildcardOf(serverName));
  }
}

type Named = { readonly name: string; readonly secretName: string };

/** The hosts that TLS entries name, then the rules' hosts that their wildcards cover. */
function namesOf(entries: readonly IngressTLS[], ruleHosts: readonly string[]): readonly Named[] {
  const named = entries.flatMap(({ hosts, secretName }) =>
    // A TLS entry without hosts applies to every host of the Ingress.
    secretName === undefined ? [] : (hosts ?? ruleHosts).map((host) => ({ name: host.toLowerCase(), secretName })),
  );
  const covered = named.flatMap(({ name, secretName }) =>
    ruleHosts.filter((host) => wildcardOf(host) === name).map((host) => ({ name: host, secretName })),
  );
  return [...named, ...covered];
}

/** Any type of Secret may hold a certificate, so all are watched. Their other contents are not kept. */
export function usedFieldsOfSecret({ metadata, data }: Secret): Secret {
  const { name, namespace, uid, resourceVersion } = metadata ?? {};
  const { "tls.crt": certificate, "tls.key": key } = data ?? {};
  const kept =
    certificate === undefined || key === undefined ? {} : { data: { "tls.crt": certificate, "tls.key": key } };
  return { metadata: { name, namespace, uid, resourceVersion }, ...kept };
}

export function materialOf({ data = {} }: Secret): ServerCertificate | undefined {
  const [certificate, key] = [data["tls.crt"], data["tls.key"]].map((encoded) => {
    const decoded = encoded === undefined ? undefined : decodeBase64(encoded);
    return decoded?.ok === true ? text(decoded.bytes) : undefined;
  });
  return certificate === undefined || key === undefined ? undefined : { certificate, key };
}
