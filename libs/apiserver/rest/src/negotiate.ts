// Content negotiation for the Accept header. As upstream, clauses are tried by quality value, then specific types before
// wildcards, then in order.

export type Shape =
  | { readonly kind: "object" }
  /** `meta.k8s.io/v1` or v1beta1 Table. */
  | { readonly kind: "table"; readonly version: string }
  /** PartialObjectMetadata, or its list. */
  | { readonly kind: "metadata"; readonly version: string; readonly list: boolean };

export type Negotiated = { readonly media: "json" | "yaml" | "protobuf"; readonly shape: Shape };

type Clause = { readonly type: string; readonly parameters: ReadonlyMap<string, string> };

/** Clauses of an Accept header, the most preferred first; at most 32 count. */
function parseAccept(accept: string): readonly Clause[] {
  const clauses = accept.split(",", 32).flatMap((text) => {
    const [type = "", ...rest] = text.split(";").map((part) => part.trim());
    const parameters = new Map<string, string>();
    for (const part of rest) {
      const equals = part.indexOf("=");
      if (equals > 0) parameters.set(part.slice(0, equals).trim().toLowerCase(), part.slice(equals + 1).trim());
    }
    return type === "" || parameters.get("q") === "0" ? [] : [{ type: type.toLowerCase(), parameters }];
  });
  const quality = ({ parameters }: Clause): number => Number(parameters.get("q") ?? 1) || 0;
  const wildcards = ({ type }: Clause): number => type.split("*").length;
  return clauses.sort((a, b) => quality(b) - quality(a) || wildcards(a) - wildcards(b));
}

const plainJson: Negotiated = { media: "json", shape: { kind: "object" } };

export const protobufMedia = "application/vnd.kubernetes.protobuf";

export type Offer = {
  /** The response can be a Table, or metadata only. */
  readonly transforms: boolean;
  /** What can be sent as protobuf: also the object itself, or only its metadata. Default: nothing. */
  readonly protobuf?: "object" | "metadata" | undefined;
};

/** The first clause that can be served; undefined: 406. An absent header accepts everything. */
export function negotiate(accept: string, allow: Offer): Negotiated | undefined {
  if (accept === "application/json" || accept === "*/*") return plainJson;
  const clauses = parseAccept(accept);
  if (clauses.length === 0) return plainJson;
  for (const { type, parameters } of clauses) {
    const media = mediaOf(type);
    if (media === undefined) continue;
    const as = parameters.get("as");
    const shape = as === undefined ? plainJson.shape : allow.transforms ? shapeOf(as, parameters) : undefined;
    if (shape !== undefined && (media !== "protobuf" || hasProtobuf(shape, allow))) return { media, shape };
  }
  return undefined;
}

function hasProtobuf(shape: Shape, { protobuf }: Offer): boolean {
  if (shape.kind === "object") return protobuf === "object";
  return protobuf !== undefined && shape.kind === "metadata" && shape.version === "v1";
}

/** True when some clause of `accept` names exactly this group, version and kind, as discovery clients do. */
export function acceptsKind(
  accept: string,
  kind: { readonly group: string; readonly version: string; readonly as: string },
  media: Negotiated["media"] = "json",
): boolean {
  return parseAccept(accept).some(
    ({ type, parameters }) =>
      mediaOf(type) === media &&
      parameters.get("g") === kind.group &&
      parameters.get("v") === kind.version &&
      parameters.get("as") === kind.as,
  );
}

function mediaOf(type: string): Negotiated["media"] | undefined {
  if (type === protobufMedia) return "protobuf";
  if (type === "application/json" || type === "*/*" || type === "application/*") return "json";
  return type === "application/yaml" ? "yaml" : undefined;
}

function shapeOf(as: string, parameters: ReadonlyMap<string, string>): Shape | undefined {
  const version = parameters.get("v") ?? "";
  if (parameters.get("g") !== "meta.k8s.io" || (version !== "v1" && version !== "v1beta1")) return undefined;
  switch (as) {
    case "Table":
      return { kind: "table", version };
    case "PartialObjectMetadata":
      return { kind: "metadata", version, list: false };
    case "PartialObjectMetadataList":
      return { kind: "metadata", version, list: true };
    default:
      return undefined;
  }
}
