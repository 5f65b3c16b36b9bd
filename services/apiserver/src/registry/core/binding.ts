// The legacy `bindings` resource, which does the same as the `binding` subresource of pods.
import { type KindTable, pathNotFound } from "@keelson/api";
import { answerFailure } from "../../request/answer.ts";
import type { KindHandlers } from "../../rest/kind-hooks.ts";
import { binding, type BindingParts } from "./pod/binding.ts";

export const bindingHandlers: KindHandlers<BindingParts & { readonly kinds: () => KindTable }> = {
  actions: {
    "": {
      complete: binding.complete,
      run: async (parts, admitted) => {
        const pods = parts.kinds().byResource("", "v1", "pods");
        return pods === undefined ? answerFailure(pathNotFound()) : binding.run(parts, { ...admitted, kind: pods });
      },
    },
  },
};
