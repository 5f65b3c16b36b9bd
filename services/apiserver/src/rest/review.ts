// Reviews: kinds whose `create` evaluates the submitted object and returns it with a status. Nothing is stored.
import type { Kind, KubeObject } from "@keelson/api";
import { parseWriteOptions } from "@keelson/rest";
import { type Answer, answerFailure } from "../request/answer.ts";
import { expectedOf, readObject } from "../request/body.ts";
import { formFor } from "../request/negotiate.ts";
import type { RequestContext } from "../request/request-context.ts";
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
        const form = formFor(context, kind.definition, false);
        if (!form.ok) return answerFailure(form.status);
        const options = parseWriteOptions(context.query, "CreateOptions", false);
        if (!options.ok) return answerFailure(options.status);
        const body = await readObject(context, expectedOf(kind), options.value.fieldValidation);
        return body.ok ? evaluate(parts, context, body.value, kind) : answerFailure(body.status);
      },
    },
  };
}
