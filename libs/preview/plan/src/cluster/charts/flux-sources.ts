// Finds the chart and the values of a HelmRelease in the objects that it refers to.
import { childAt, fieldAt, type JsonObject, objectAt, objectsAt, textAt } from "@keelson/api";
import type { Write } from "../dry-runs.ts";
import { isSet, otherFields } from "../tools/application.ts";
import type { Listed } from "../tools/tool.ts";
import { type ChartRequest, parseValues, type Unrendered } from "./chart.ts";
import { editOf, futureOf, type Outlook } from "./outlook.ts";

/** The API group of Flux's sources. */
export const sourceGroup = "source.toolkit.fluxcd.io";

/** Returns the source of a HelmRelease, and the ConfigMaps and Secrets with its values. */
export function inputsOf(release: Write): readonly Listed[] {
  return [
    sourceOf(release),
    ...objectsAt(release.wanted, "spec", "valuesFrom").map((one) => referred(one, "", release)),
  ];
}

/** Returns the source of a HelmRelease or a Kustomization. */
export function sourceOf(application: Write): Listed {
  const spec = objectAt(application.wanted, "spec");
  const reference =
    childAt(spec, "chartRef") ?? childAt(spec, "sourceRef") ?? objectAt(spec, "chart", "spec", "sourceRef");
  return referred(reference, sourceGroup, application);
}

function referred(reference: JsonObject, group: string, { namespace }: Write): Listed {
  return {
    group,
    kind: textAt(reference, "kind"),
    namespace: (group !== "" && textAt(reference, "namespace")) || namespace,
    name: textAt(reference, "name"),
  };
}

/** Returns where the chart is. */
export async function chartOf(outlook: Outlook, release: Write): Promise<ChartRequest["chart"] | Unrendered> {
  const entry = sourceOf(release);
  const source = await futureOf(outlook, entry);
  if (typeof source === "string") return { problem: `its source ${entry.kind} ${entry.name} is ${source}` };
  const url = textAt(source, "spec", "url").replace(/\/$/, "");
  const spec = objectAt(release.wanted, "spec", "chart", "spec");
  if (
    entry.kind === "GitRepository" &&
    isSet([fieldAt(source, "spec", "include") ?? "", textAt(source, "spec", "ignore")])
  )
    return { problem: "its GitRepository includes or ignores files" };
  if (entry.kind === "GitRepository")
    return editOf(outlook, entry)?.live === undefined
      ? { url, path: textAt(spec, "chart") }
      : { problem: "its GitRepository changes too" };
  if (entry.kind === "HelmRepository") return { url, name: textAt(spec, "chart"), version: textAt(spec, "version") };
  if (entry.kind !== "OCIRepository") return { problem: `a source of the kind ${entry.kind} is not supported` };
  const ref = objectAt(source, "spec", "ref");
  const version = textAt(ref, "semver") || textAt(ref, "tag");
  if (version === "" || (ref["digest"] ?? ref["semverFilter"]) !== undefined)
    return { problem: "its OCIRepository selects the chart by more than a tag or a range of versions" };
  const at = url.lastIndexOf("/");
  return { url: url.slice(0, at), name: url.slice(at + 1), version };
}

/** Returns the values in their order. A Secret is never read for them, because a chart could print it in any encoding. */
export async function valuesOf(outlook: Outlook, release: Write): Promise<ChartRequest["values"] | Unrendered> {
  const spec = objectAt(release.wanted, "spec");
  const values = [];
  for (const reference of objectsAt(spec, "valuesFrom")) {
    const entry = referred(reference, "", release);
    if (entry.kind !== "ConfigMap") return { problem: `it takes values from the ${entry.kind} ${entry.name}` };
    const [stray] = otherFields(reference, "kind name valuesKey optional");
    if (stray !== undefined) return { problem: `${stray} is not supported` };
    const object = await futureOf(outlook, entry);
    if (object === "missing" && reference["optional"] === true) continue;
    if (typeof object === "string") return { problem: `the ConfigMap ${entry.name} with its values is ${object}` };
    const key = textAt(reference, "valuesKey") || "values.yaml";
    if (fieldAt(object, "data", key) === undefined)
      return { problem: `the ConfigMap ${entry.name} has no key ${key}`, hasFailed: true };
    const parsed = parseValues(textAt(object, "data", key));
    if ("problem" in parsed) return parsed;
    values.push(parsed);
  }
  return [...values, { inline: objectAt(spec, "values") }];
}
