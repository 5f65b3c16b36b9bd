// LimitRanges as a dependency of a pod, and the defaults that they gave it.
import { withDefaultResources } from "@keelson/admission";
import { type JsonObject, type LimitRange, listAt, type Pod, textAt } from "@keelson/api";
import { builtinRef, withField } from "@keelson/history";
import { touches } from "./edits.ts";
import type { Dependency } from "./steps.ts";
import type { WhatIf } from "./what-if.ts";

export function limitRangesOf(namespace: string): Dependency {
  const lead = { weight: 5, reason: "policy", text: "it changed the defaults and limits for containers" } as const;
  return { ref: builtinRef("limitranges", namespace, ""), weigh: (edit) => (touches(edit, "spec") ? lead : undefined) };
}

type Defaulted = { readonly container: string; readonly kind: string; readonly resource: string };

/** The requests and limits that LimitRanger filled in, by its own account in an annotation. */
export function defaultedResourcesOf(pod: JsonObject): readonly Defaulted[] {
  const said = textAt(pod, "metadata", "annotations", "kubernetes.io/limit-ranger").replace(/^[^:]*: /, "");
  return said.split("; ").flatMap((part) => {
    const [, resources, kind, container = ""] = /^(.+) (request|limit) for container (\S+)$/.exec(part) ?? [];
    return (resources?.split(", ") ?? []).map((resource) => ({ container, kind: `${kind}s`, resource }));
  });
}

/** The pod with the defaults of that state's LimitRanges in place of those that it got. */
export async function withDefaults(state: WhatIf, pod: JsonObject): Promise<Pod> {
  const defaulted = defaultedResourcesOf(pod);
  if (defaulted.length === 0) return pod as Pod;
  const containers = listAt(pod, "spec", "containers").map((container) =>
    defaulted
      .filter((one) => one.container === textAt(container, "name"))
      .reduce(
        (rest, one) => withField(rest, ["resources", one.kind, one.resource], undefined),
        container as JsonObject,
      ),
  );
  const ranges = await state.list("limitranges", textAt(pod, "metadata", "namespace"));
  const bare = withField(pod, ["spec", "containers"], containers) as Pod;
  return withDefaultResources(
    bare,
    ranges.map(({ object }) => object as LimitRange),
  );
}
