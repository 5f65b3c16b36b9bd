// Finds the fields that no valid case reaches: those that are set in no object that upstream accepted.
import { builtinKinds, findDefinition, type JsonObject, type Kind, type ValueType } from "@keelson/api";
import { positions } from "./cases.ts";

export class Coverage {
  readonly #reached = new Set<string>();

  add(kind: Kind, accepted: JsonObject): void {
    const type: ValueType = { of: "definition", name: kind.definition ?? "" };
    for (const [{ field }, value] of positions({ path: [], type, field: "", context: "" }, accepted))
      if (value !== undefined) this.#reached.add(field);
  }

  /** Of the kinds that can be created. Fields behind a disabled feature gate do not count. */
  fields(): { readonly all: readonly string[]; readonly unreached: readonly string[] } {
    const all = new Set<string>();
    const visit = (type: ValueType): void => {
      if (type.of === "list" || type.of === "map") return visit(type.item);
      if (type.of === "scalar") return;
      const { fields = [], gvk } = findDefinition(type.name) ?? {};
      for (const [name, field] of fields) {
        const isTypeMeta = gvk !== undefined && (name === "apiVersion" || name === "kind");
        if (field.gated || isTypeMeta || all.has(`${type.name}.${name}`)) continue;
        all.add(`${type.name}.${name}`);
        visit(field.type);
      }
    };
    for (const { group, verbs, definition = "" } of builtinKinds.all)
      if (verbs.includes("create") && !group.endsWith(".keelson.io")) visit({ of: "definition", name: definition });
    return { all: [...all], unreached: [...all].filter((field) => !this.#reached.has(field)).sort() };
  }
}
