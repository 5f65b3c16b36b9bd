// The operator runs on this machine and not behind its Service, so webhooks are pointed at a local port, as envtest
// does it.
import { childAt, type JsonObject, objectAt, objectsAt, textAt } from "@keelson/api";
import { encodeBase64, utf8 } from "@keelson/base";
import { withField } from "@keelson/history";

export type WebhookServer = { readonly port: number; readonly ca: string };

export function withLocalWebhooks(object: JsonObject, { port, ca }: WebhookServer): JsonObject {
  const redirect = (webhook: JsonObject): JsonObject => {
    const service = childAt(webhook, "clientConfig", "service");
    if (service === undefined) return webhook;
    const url = `https://127.0.0.1:${port}${textAt(service, "path")}`;
    return { ...webhook, clientConfig: { url, caBundle: encodeBase64(utf8(ca)) } };
  };
  const kind = textAt(object, "kind");
  if (/^(?:Mutating|Validating)WebhookConfiguration$/.test(kind))
    return { ...object, webhooks: objectsAt(object, "webhooks").map(redirect) };
  const conversion = ["spec", "conversion", "webhook"];
  if (kind !== "CustomResourceDefinition" || childAt(object, ...conversion) === undefined) return object;
  return withField(object, conversion, redirect(objectAt(object, ...conversion)));
}
