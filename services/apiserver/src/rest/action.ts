// POST of a body that is not stored, but asks for an action: a Binding, an Eviction or a TokenRequest. The body is read
// and admitted here. An action gets only the admitted object, so it cannot ignore what a webhook or policy has changed.
import { type Kind, type KubeObject, subresourceOf } from "@keelson/api";
import { bindToPath, parseWriteOptions, type WriteOptions } from "@keelson/rest";
import { requestAttributesOf } from "../admission/request-attributes.ts";
import type { Outcome } from "../outcome.ts";
import { type Answer, answerFailure } from "../request/answer.ts";
import { expectedOf, readObject } from "../request/body.ts";
import type { RequestContext } from "../request/request-context.ts";
import { admit, type AdmitParts } from "./admit.ts";
import { targetOf } from "./target.ts";

/** `kind` is that of the path, such as Pod for an Eviction. */
export type ActionRequest = {
  readonly context: RequestContext;
  readonly kind: Kind;
  readonly object: KubeObject;
  readonly options: WriteOptions;
};

export type Action<Parts> = {
  /** Sets the defaults that mutating admission sees. */
  readonly defaults?: (object: KubeObject) => KubeObject;
  /** Checks and completes the mutated object, before validating admission sees it. */
  readonly complete: (parts: Parts, mutated: ActionRequest) => Promise<Outcome<KubeObject>> | Outcome<KubeObject>;
  readonly run: (parts: Parts, admitted: ActionRequest) => Promise<Answer>;
};

export async function runAction<Parts>(
  parts: Parts & AdmitParts,
  context: RequestContext,
  kind: Kind,
  action: Action<Parts>,
): Promise<Answer> {
  const { subresource } = context.info;
  const parsed = parseWriteOptions(context.query, "CreateOptions", false);
  if (!parsed.ok) return answerFailure(parsed.status);
  const options = parsed.value;
  const body = await readObject(context, expectedOf(kind, subresourceOf(kind, subresource)), options.fieldValidation);
  if (!body.ok) return answerFailure(body.status);
  const target = targetOf(context, kind);
  const bound = bindToPath(body.value, target);
  if (!bound.ok) return answerFailure(bound.status);
  const { defaults = (object) => object } = action;
  const request = {
    operation: "CREATE" as const,
    ...target,
    subresource,
    ...requestAttributesOf(context, "CreateOptions", options),
    object: defaults(bound.object),
    old: undefined,
  };
  const admitted = await admit(parts, request, async (mutated) => {
    const completed = await action.complete(parts, { context, kind, object: defaults(mutated), options });
    return completed.ok ? { ok: true, value: { object: completed.value } } : completed;
  });
  if (!admitted.ok) return answerFailure(admitted.status);
  return action.run(parts, { context, kind, object: admitted.value.object, options });
}
