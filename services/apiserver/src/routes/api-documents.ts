// The OpenAPI v2 and v3 and aggregated discovery documents. Each is built on first request, and rebuilt only when one
// of its kinds changes.
import {
  aggregatedDiscoveryDocument,
  encodeOpenApiV2,
  encodeProtobufObject,
  type Kind,
  type KindTable,
  openApiHash,
  openApiV2Document,
  openApiV3Document,
  openApiV3Index,
  openApiV3Path,
} from "@keelson/api";
import { must, utf8 } from "@keelson/base";
import { kubernetesVersion } from "../version.ts";

export type Encoded = { readonly bytes: Uint8Array; readonly hash: string };

const options = { serverVersion: kubernetesVersion.gitVersion };

/** Documents per kind table, by name. */
const documents = new WeakMap<KindTable, Map<string, Encoded>>();

function once(kinds: KindTable, name: string, build: () => Uint8Array): Encoded {
  let known = documents.get(kinds);
  if (known === undefined) {
    known = new Map();
    documents.set(kinds, known);
  }
  let document = known.get(name);
  if (document === undefined) {
    const bytes = build();
    document = { bytes, hash: openApiHash(bytes) };
    known.set(name, document);
  }
  return document;
}

function json(document: unknown): Uint8Array {
  return utf8(JSON.stringify(document));
}

export type DiscoveryForm = { readonly version: "v2" | "v2beta1"; readonly isProtobuf: boolean };

export function aggregatedDiscovery(
  kinds: KindTable,
  path: "/api" | "/apis",
  { version, isProtobuf }: DiscoveryForm,
): Encoded {
  return once(kinds, `${path} ${version} ${isProtobuf}`, () => {
    const document = aggregatedDiscoveryDocument(kinds, path, version);
    if (!isProtobuf) return json(document);
    return must(
      encodeProtobufObject("apidiscovery.v2.APIGroupDiscoveryList", { ...document }),
      "discovery has a protobuf form",
    );
  });
}

export function openApiV2(kinds: KindTable, form: "json" | "protobuf"): Encoded {
  return once(kinds, `v2 ${form}`, () => {
    const document = openApiV2Document(kinds, options);
    return form === "json" ? json(document) : encodeOpenApiV2(document);
  });
}

export function openApiIndex(kinds: KindTable): Encoded {
  return once(kinds, "v3", () =>
    json(openApiV3Index(new Map([...openApiV3(kinds)].map(([path, one]) => [path, one.hash])))),
  );
}

type GroupDocument = Encoded & { readonly kinds: readonly Kind[] };

/** Documents per group version, keyed by its first kind, so that most survive the creation or deletion of a CRD. */
const ofGroups = new WeakMap<Kind, GroupDocument>();

/** The documents of version 3 by their path: `apis/apps/v1`. */
export function openApiV3(kinds: KindTable): ReadonlyMap<string, Encoded> {
  const out = new Map<string, Encoded>();
  for (const { group, versions } of kinds.groups)
    for (const version of versions) {
      const own = kinds.ofGroupVersion(group, version);
      const [first] = own;
      if (first === undefined) continue;
      let document = ofGroups.get(first);
      if (document?.kinds.length !== own.length || own.some((kind, index) => document?.kinds[index] !== kind)) {
        const bytes = json(openApiV3Document(kinds, { group, version }, options));
        document = { bytes, hash: openApiHash(bytes), kinds: own };
        ofGroups.set(first, document);
      }
      out.set(openApiV3Path({ group, version }), document);
    }
  return out;
}
