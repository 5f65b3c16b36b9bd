// The OpenAPI v2 and v3 and aggregated discovery documents. Each is built on first request, and rebuilt only when one
// of its kinds changes.
import {
  aggregatedDiscoveryDocument,
  createKindTable,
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

export function openApiV2Json(kinds: KindTable): Encoded {
  return once(kinds, "v2 json", () => json(openApiV2Document(kinds, options)));
}

/**
 * The parts of the protobuf document, which kubectl downloads for every List. Protobuf merges messages that follow each
 * other, so the megabytes of the built-in kinds are encoded and kept once, however often the CRDs change.
 */
export function openApiV2Protobuf(kinds: KindTable): readonly Encoded[] {
  const builtIn = kinds.all.filter(({ definition }) => definition !== undefined);
  const others = kinds.all.filter(({ definition }) => definition === undefined);
  const encode = (part: readonly Kind[], isSupplement: boolean): Uint8Array =>
    encodeOpenApiV2(openApiV2Document(createKindTable(part), { ...options, isSupplement }));
  return [
    whileUnchanged(ofBuiltInKinds, builtIn, () => encode(builtIn, false)),
    once(kinds, "v2 protobuf", () => encode(others, true)),
  ];
}

export function openApiIndex(kinds: KindTable): Encoded {
  return once(kinds, "v3", () =>
    json(openApiV3Index(new Map([...openApiV3(kinds)].map(([path, one]) => [path, one.hash])))),
  );
}

/** Documents about some of a table's kinds, keyed by the first, so that most survive the creation or deletion of a CRD. */
type PartialDocuments = WeakMap<Kind, Encoded & { readonly kinds: readonly Kind[] }>;

const ofGroups: PartialDocuments = new WeakMap();
const ofBuiltInKinds: PartialDocuments = new WeakMap();

function whileUnchanged(cache: PartialDocuments, kinds: readonly Kind[], build: () => Uint8Array): Encoded {
  const [first] = kinds;
  const known = first && cache.get(first);
  if (known?.kinds.length === kinds.length && kinds.every((kind, index) => known.kinds[index] === kind)) return known;
  const bytes = build();
  const document = { bytes, hash: openApiHash(bytes), kinds };
  if (first !== undefined) cache.set(first, document);
  return document;
}

/** The documents of version 3 by their path: `apis/apps/v1`. */
export function openApiV3(kinds: KindTable): ReadonlyMap<string, Encoded> {
  const out = new Map<string, Encoded>();
  for (const { group, versions } of kinds.groups)
    for (const version of versions) {
      const own = kinds.ofGroupVersion(group, version);
      const document = whileUnchanged(ofGroups, own, () => json(openApiV3Document(kinds, { group, version }, options)));
      out.set(openApiV3Path({ group, version }), document);
    }
  return out;
}
