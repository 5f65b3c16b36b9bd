// The kinds of aggregated API servers, which discovery lists next to the local ones. A server's last response is kept
// while it is unavailable, so that only requests for its own resources fail.
import { type JsonObject, type Kind, type KindTable, objectsAt, stringAt, stringsAt, type Verb } from "@keelson/api";
import type { RemoteApi } from "./remote-apis.ts";

type Fields = Readonly<Record<string, unknown>>;

export class RemoteKinds {
  readonly #kinds = new Map<string, readonly Kind[]>();
  #text = "";
  #table: KindTable | undefined;
  #own: KindTable | undefined;

  /** The local kinds, `own`, plus all remote kinds. */
  with(own: KindTable): KindTable {
    if (this.#kinds.size === 0) return own;
    if (this.#table === undefined || this.#own !== own) this.#table = own.with([...this.#kinds.values()].flat());
    this.#own = own;
    return this.#table;
  }

  /** Replaces all discovery responses, keyed by APIService name. */
  replace(said: ReadonlyMap<string, { readonly api: RemoteApi; readonly resources: unknown }>): void {
    const text = JSON.stringify([...said].map(([name, { resources }]) => [name, resources]));
    if (text === this.#text) return;
    this.#text = text;
    this.#table = undefined;
    this.#kinds.clear();
    for (const [name, { api, resources }] of said) this.#kinds.set(name, kindsOf(api, resources as Fields));
  }
}

/**
 * The kinds in an APIResourceList. Metrics adapters list subresources without a parent (`pods/requests`). These get a
 * parent resource without verbs, which discovery shows and clients ignore.
 */
function kindsOf({ group, version }: RemoteApi, list: Fields): readonly Kind[] {
  const rows = objectsAt(list as JsonObject, "resources").filter((row) => stringAt(row, "name") !== "");
  const byResource = Map.groupBy(rows, (row) => stringAt(row, "name").split("/", 1)[0] ?? "");
  return [...byResource].map(([resource, parts]): Kind => {
    const own = parts.find((part) => stringAt(part, "name") === resource);
    const kind = stringAt(own ?? parts[0], "kind");
    return {
      group,
      version,
      resource,
      kind,
      listKind: `${kind}List`,
      singular: stringAt(own, "singularName") || kind.toLowerCase(),
      shortNames: stringsAt(own, "shortNames"),
      categories: stringsAt(own, "categories"),
      namespaced: (own ?? parts[0])?.["namespaced"] === true,
      verbs: stringsAt(own, "verbs") as readonly Verb[],
      subresources: parts
        .filter((part) => part !== own)
        .map((part) => ({
          name: stringAt(part, "name").slice(resource.length + 1),
          kind: stringAt(part, "kind"),
          group: stringAt(part, "group") || group,
          version: stringAt(part, "version") || version,
          verbs: stringsAt(part, "verbs") as readonly Verb[],
          connect: false,
          definition: undefined,
        })),
      definition: undefined,
      keyPrefix: "",
    };
  });
}
