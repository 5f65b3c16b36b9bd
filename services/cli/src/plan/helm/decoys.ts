// Keeps the values of Secrets from a chart. A template can `lookup` any Secret that the user may read, encode it in any way, and
// put it into a name, an annotation or an error message, from where it would reach a comment on a pull request. So the plan is
// made from a rendering that got decoys. Of a second one, which got the real values, it takes only the data of Secrets and
// what the release already contains.
import { gunzipSync, gzipSync } from "node:zlib";
import {
  fieldAt,
  isJsonObject,
  isList,
  jsonEqual,
  type JsonObject,
  type JsonValue,
  lastAppliedAnnotation,
  objectAt,
  objectsAt,
  parseExactJson,
  textAt,
} from "@keelson/api";
import type { ManifestObject } from "@keelson/control/manifests";
import { withField } from "@keelson/history";
import { createCa, type KeyPair } from "@keelson/pki";
import { inputBytesMax, passwordCharsMin } from "../limits.ts";
import type { Rewrite } from "./cluster-view.ts";

const decoyText = "keelson-plan-decoy";
const secretsPath = /^\/api\/v1\/(?:namespaces\/[^/]+\/)?secrets(?:\/|$)/;

/** Replaces the values of the Secrets that helm reads, and remembers whether there were any. */
export class Decoys {
  /** True once a response has had a value replaced. */
  isUsed = false;
  readonly #passwords: ReadonlySet<string>;
  /** Charts parse a CA that they look up and sign with it, so its decoy is a certificate and key that belong together. */
  #authority: Promise<KeyPair> | undefined;

  /** `previous` is the release's manifest. */
  constructor(previous: readonly ManifestObject[]) {
    const others = JSON.stringify(
      previous.filter((object) => !isSecret(object)),
      (_, value: unknown) => (typeof value === "bigint" ? "" : value),
    );
    const values = previous.filter(isSecret).flatMap((secret) => [...secretValues(secret as JsonObject).values()]);
    this.#passwords = new Set(values.filter((value) => value.length >= passwordCharsMin && !others.includes(value)));
  }

  /** The rewrite for the proxy. */
  readonly rewrite: Rewrite = ({ pathname, searchParams }) => {
    if (!secretsPath.test(pathname)) return undefined;
    // This is how helm reads its own records. A template gets no more of them than the values of the last revision.
    const isStorage = /(?:^|,)owner=helm(?:,|$)/.test(searchParams.get("labelSelector") ?? "");
    const replace = async (secret: JsonObject) =>
      isStorage ? this.#withoutPasswords(secret) : this.#withDecoys(secret);
    return async ({ code, body }) => {
      if (code !== 200) return { code, body };
      if (body["kind"] === "Secret") return { code, body: await replace(body) };
      return { code, body: { ...body, items: await Promise.all(objectsAt(body, "items").map(replace)) } };
    };
  };

  async #withDecoys(secret: JsonObject): Promise<JsonObject> {
    const data: [string, string][] = [];
    for (const [key, value] of secretValues(secret)) data.push([key, encode(await this.#decoyFor(value))]);
    this.isUsed ||= data.length > 0;
    // kubectl's annotation, and those of some other tools, repeat the values.
    const annotations = Object.entries(objectAt(secret, "metadata", "annotations")).filter(
      ([name, value]) => name !== lastAppliedAnnotation && !/"(?:data|stringData)"/.test(textAt(value)),
    );
    return {
      ...withField(secret, ["metadata", "annotations"], Object.fromEntries(annotations)),
      data: Object.fromEntries(data),
    };
  }

  async #decoyFor(value: string): Promise<string> {
    if (!value.startsWith("-----BEGIN ")) return value === "" ? "" : decoyText;
    const { certificate, key } = await (this.#authority ??= createCa(decoyText));
    return value.startsWith("-----BEGIN CERTIFICATE") ? certificate : key;
  }

  /** An upgrade can reuse the values of the last revision. Those of them that ended up in a Secret, and only there, are passwords. */
  #withoutPasswords(record: JsonObject): JsonObject {
    const encoded = secretValues(record).get("release");
    if (this.#passwords.size === 0 || encoded === undefined) return record;
    const stored = gunzipSync(Buffer.from(encoded, "base64"), { maxOutputLength: inputBytesMax });
    const release = parseExactJson(stored.toString()) as JsonObject;
    const replace = (value: JsonValue | undefined): JsonValue | undefined => {
      if (isList(value)) return value.map((item) => replace(item) ?? null);
      if (isJsonObject(value))
        return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, replace(inner)]));
      return typeof value === "string" && this.#passwords.has(value) ? decoyText : value;
    };
    const config = replace(release["config"]);
    if (jsonEqual(config, release["config"])) return record;
    this.isUsed = true;
    return {
      ...record,
      data: { release: encode(gzipSync(JSON.stringify({ ...release, config })).toString("base64")) },
    };
  }
}

/** Returns whether a manifest is that of a Secret. */
export function isSecret({ apiVersion, kind }: ManifestObject): boolean {
  return apiVersion === "v1" && kind === "Secret";
}

/** Returns the values of a Secret or its manifest by key, each byte as one character. */
export function secretValues(secret: JsonObject): ReadonlyMap<string, string> {
  const read = (field: string, encoding: "base64" | "utf8") =>
    Object.keys(objectAt(secret, field)).map(
      (key) => [key, Buffer.from(textAt(secret, field, key), encoding).toString("latin1")] as const,
    );
  return new Map([...read("data", "base64"), ...read("stringData", "utf8")]);
}

function encode(text: string): string {
  return Buffer.from(text, "latin1").toString("base64");
}

/** The three versions of an object or a field. */
type Versions<Value> = {
  readonly decoyed: Value;
  readonly real: Value | undefined;
  readonly previous: Value | undefined;
};

/** Returns the object that was rendered with decoys, with those real values that cannot give a Secret away. */
export function withRealValues({ decoyed, real, previous }: Versions<ManifestObject>): ManifestObject {
  let merged = withUnchanged({ decoyed, real, previous } as Versions<JsonObject>) as JsonObject;
  if (!isSecret(decoyed)) return merged as ManifestObject;
  for (const field of ["data", "stringData"])
    for (const key of Object.keys(objectAt(merged, field)))
      merged = withField(
        merged,
        [field, key],
        fieldAt(real as JsonObject | undefined, field, key) ?? fieldAt(merged, field, key),
      );
  return merged as ManifestObject;
}

/** A checksum of a Secret in a pod template must stay what it was, or the plan would restart pods that Helm leaves alone. */
function withUnchanged({ decoyed, real, previous }: Versions<JsonValue | undefined>): JsonValue | undefined {
  if (real === undefined || previous === undefined) return decoyed;
  if (jsonEqual(real, previous)) return previous;
  if (isList(decoyed) && isList(real) && isList(previous)) {
    const earlier = (item: JsonValue, at: number) =>
      previous.find((one) => textAt(item, "name") !== "" && textAt(one, "name") === textAt(item, "name")) ??
      previous[at];
    return decoyed.map(
      (item, at) => withUnchanged({ decoyed: item, real: real[at], previous: earlier(item, at) }) ?? null,
    );
  }
  if (!isJsonObject(decoyed)) return decoyed;
  const field = (name: string) =>
    withUnchanged({ decoyed: decoyed[name], real: fieldAt(real, name), previous: fieldAt(previous, name) });
  return Object.fromEntries(Object.keys(decoyed).map((name) => [name, field(name)]));
}
