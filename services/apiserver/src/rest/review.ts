// Reviews: kinds whose `create` evaluates the submitted object and returns it with a status. Nothing is stored.
import { type Kind, type KubeObject, notAcceptable } from "@keelson/api";
import { negotiate, parseWriteOptions } from "@keelson/rest";
import { type Answer, answerFailure } from "../request/answer.ts";
import { expectedOf, readObject } from "../request/body.ts";
import type { RequestContext } from "../request/request-context.ts";
import { supportedMedia } from "../request/respond.ts";
import type { KindHandlers } from "./kind-hooks.ts";

export type Evaluate<Parts> = (
  parts: Parts,
  context: RequestContext,
  review: KubeObject,
  kind: Kind,
) => Answer | Promise<Answer>;

export function reviewHandlers<Parts>(evaluate: Evaluate<Parts>): KindHandlers<Parts> {
  return {
    verbs: {
      create: async (parts, context, kind) => {
        // Reviews have no table representation.
        if (negotiate(context.request.headers["accept"] ?? "", { transforms: false }) === undefined)
          return answerFailure(notAcceptable(supportedMedia));
        const options = parseWriteOptions(context.query, "CreateOptions", false);
        if (!options.ok) return answerFailure(options.status);
        const body = await readObject(context, expectedOf(kind), options.value.fieldValidation);
        return body.ok ? evaluate(parts, context, body.value, kind) : answerFailure(body.status);
      },
    },
  };
}
