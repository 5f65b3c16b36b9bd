// Certificates by SNI server name, from the TLS Secrets of Ingresses.
import { type Ingress, objectKey, type ObjectKey, type Secret } from "@keelson/api";
import { decodeBase64, text } from "@keelson/base";
import type { ServerCertificate } from "@keelson/ports";

export class Certificates {
  readonly #byName = new Map<string, ServerCertificate>();

  constructor(ingresses: readonly Ingress[], secretOf: (key: ObjectKey) => Secret | undefined) {
    for (const { metadata, spec } of ingresses) {
      for (const { hosts, secretName } of spec?.tls ?? []) {
        const secret = secretName === undefined ? undefined : secretOf(objectKey(metadata.namespace, secretName));
        const material = secret === undefined ? undefined : materialOf(secret);
        if (material === undefined) continue;
        // A TLS entry without hosts applies to every host of the Ingress.
        const names = hosts ?? spec?.rules?.map(({ host = "" }) => host) ?? [];
        for (const name of names) if (name !== "") this.#byName.set(name.toLowerCase(), material);
      }
    }
  }

  for(serverName: string): ServerCertificate | undefined {
    return this.#byName.get(serverName) ?? this.#byName.get(serverName.replace(/^[^.]+/, "*"));
  }
}

function materialOf({ data = {} }: Secret): ServerCertificate | undefined {
  const [certificate, key] = [data["tls.crt"], data["tls.key"]].map((encoded) => {
    const decoded = encoded === undefined ? undefined : decodeBase64(encoded);
    return decoded?.ok === true ? text(decoded.bytes) : undefined;
  });
  return certificate === undefined || key === undefined ? undefined : { certificate, key };
}
