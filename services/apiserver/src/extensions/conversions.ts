// Webhook conversion of custom resources. Reading an object is synchronous everywhere, so callers convert objects
// before presenting them at another version. Each conversion is cached.
import { type FailureStatus, formatApiVersion, internalError, type Kind, type KubeObject } from "@keelson/api";
import { conversionReview, type ConversionWebhook, readConversion } from "@keelson/crd";
import type { WebhookCaller } from "../egress/webhook-caller.ts";
import { conversionObjectsMax, conversionTimeoutMs } from "../limits.ts";
import type { Outcome } from "../outcome.ts";

/** Keyed by the original object, then by apiVersion. */
const converted = new WeakMap<KubeObject, Map<string, KubeObject>>();

/** The object at another version if it was converted, else as it is. */
export function convertedTo(object: KubeObject, apiVersion: string): KubeObject {
  return converted.get(object)?.get(apiVersion) ?? object;
}

export class Conversions {
  readonly #caller: WebhookCaller;
  readonly #uid: () => string;

  constructor(caller: WebhookCaller, uid: () => string) {
    this.#caller = caller;
    this.#uid = uid;
  }

  /** Converts the objects, so that `atVersion(object, kind)` works for them. Returns a Status if the webhook fails. */
  async prepare(kind: Kind, objects: readonly KubeObject[]): Promise<FailureStatus | undefined> {
    const webhook = kind.custom?.conversion;
    if (webhook === undefined) return undefined;
    return this.#convert(webhook, formatApiVersion(kind), kind, objects);
  }

  /** Converts the object to its storage version. */
  async toStorage(kind: Kind, object: KubeObject): Promise<Outcome<KubeObject>> {
    const { custom } = kind;
    if (custom === undefined || object.apiVersion === custom.storedAs) return { ok: true, value: object };
    if (custom.conversion === undefined) return { ok: true, value: { ...object, apiVersion: custom.storedAs } };
    const status = await this.#convert(custom.conversion, custom.storedAs, kind, [object]);
    return status === undefined ? { ok: true, value: convertedTo(object, custom.storedAs) } : { ok: false, status };
  }

  async #convert(
    webhook: ConversionWebhook,
    desiredAPIVersion: string,
    kind: Kind,
    objects: readonly KubeObject[],
  ): Promise<FailureStatus | undefined> {
    const open = objects.filter(
      (object) => object.apiVersion !== desiredAPIVersion && converted.get(object)?.has(desiredAPIVersion) !== true,
    );
    for (let from = 0; from < open.length; from += conversionObjectsMax) {
      const batch = open.slice(from, from + conversionObjectsMax);
      const asked = { uid: this.#uid(), desiredAPIVersion, objects: batch };
      const answer = await this.#caller.call({
        id: `conversion/${kind.resource}.${kind.group}`,
        clientConfig: webhook.clientConfig ?? {},
        timeoutMs: conversionTimeoutMs,
        question: conversionReview(webhook, asked),
      });
      const read = answer.ok ? readConversion(answer.body, asked) : answer;
      if (!read.ok) {
        const of = `${batch[0]?.apiVersion ?? ""}, Kind=${kind.kind}`;
        return internalError(`conversion webhook for ${of} failed: ${read.problem}`);
      }
      for (const [index, object] of batch.entries()) {
        const known = converted.get(object) ?? new Map<string, KubeObject>();
        converted.set(object, known.set(desiredAPIVersion, read.objects[index] as KubeObject));
      }
    }
    return undefined;
  }
}
