// The descriptions shown by `kubectl explain`, from data/descriptions.json. A definition or field without one links to
// the upstream API reference.
import raw from "../../data/descriptions.json" with { type: "json" };
import { allDefinitions } from "../schema/schema.ts";

const reference = "https://kubernetes.io/docs/reference/generated/kubernetes-api/v1.37/";

/**
 * By definition. The entry `*` describes fields that mean the same everywhere, and the empty field name describes the
 * definition.
 */
const texts: Readonly<Record<string, Readonly<Record<string, string>>>> = raw;

export function describeDefinition(name: string): string {
  const own = texts[name]?.[""];
  const more = `More: ${referenceUrlOf(name)}`;
  return own === undefined ? more : `${own} ${more}`;
}

export function describeField(definition: string, field: string): string {
  return texts[definition]?.[field] ?? texts["*"]?.[field] ?? `See ${referenceUrlOf(definition)}`;
}

/** `core.v1.PodSpec` → `…/#podspec-v1-core` */
function referenceUrlOf(name: string): string {
  const [prefix = "", version = "", kind = ""] = name.split(".");
  const anchor = [kind.toLowerCase(), version, anchorGroup(prefix)].join("-");
  return `${reference}#${anchor}`;
}

const groups = new Map<string, string>();

/** Definition names use the first word of the group, and reference anchors use the full group name. */
function anchorGroup(prefix: string): string {
  if (groups.size === 0)
    for (const { name, gvk } of allDefinitions()) {
      const own = name.slice(0, name.indexOf("."));
      if (gvk !== undefined && gvk.group !== "") groups.set(own, gvk.group.replaceAll(".", "-"));
    }
  return groups.get(prefix) ?? prefix;
}
