// Reads testdata/fixtures/*.yaml: for each kind, its valid base objects, hand-written cases and listed differences.
// The README describes the format.
import { readdirSync, readFileSync } from "node:fs";
import { builtinKinds, formatApiVersion, type JsonObject, type JsonValue, type Kind } from "@keelson/api";
import { parseAllDocuments } from "yaml";
import type { ListedDifference } from "./compare.ts";
import { customKindOf } from "./custom-resources.ts";

/** Paths and their new values; null removes. */
export type WrittenEdits = JsonObject;

export type Base = {
  /** A valid object, without `apiVersion` and `kind`. Its `status` is written through the status subresource. */
  readonly object: JsonObject;
  /** Generate cases only below these paths, even if an earlier base has covered them. */
  readonly vary?: readonly string[];
  /** Hand-written cases, by operation: `create`, `update`, or the name of a subresource. */
  readonly cases?: Readonly<Record<string, readonly WrittenEdits[]>>;
  /** More hand-written cases, by operation and path: each value is one case, and null is a value. */
  readonly tries?: Readonly<Record<string, Readonly<Record<string, readonly JsonValue[]>>>>;
};

type FixtureDocument = {
  readonly apiVersion: string;
  readonly kind: string;
  /** The version under which the upstream release serves the kind, if it is an older one. */
  readonly upstreamVersion?: string;
  /** Objects that the bases refer to. They are created first. */
  readonly needs?: readonly JsonObject[];
  /** Paths that a controller inside the API server writes, and that are therefore not compared. */
  readonly ignore?: readonly string[];
  /** Of a custom resource: the one version of its definition, without `name`, `served` and `storage`. */
  readonly version?: JsonObject;
  /** A stricter `version`, which replaces it once the only base is stored. It must reject that base. */
  readonly tightened?: JsonObject;
  readonly bases: Readonly<Record<string, Base>>;
  readonly differences?: readonly ListedDifference[];
};

export type Fixture = FixtureDocument & {
  /** `Pod`, `Deployment.apps`; with the version if the kind has several. Names the recording. */
  readonly name: string;
  readonly served: Kind;
};

export const testdata: string = new URL("testdata/", import.meta.url).pathname;

export function loadFixtures(): Fixture[] {
  return readdirSync(`${testdata}fixtures`)
    .sort()
    .flatMap((file) => readYaml<FixtureDocument>(`fixtures/${file}`))
    .map((document) => {
      const served = document.version === undefined ? kindOf(document) : customKindOf(document.kind, document.version);
      return { ...document, served, name: nameOf(served) };
    });
}

export function readYaml<T>(file: string): T[] {
  return parseAllDocuments(readFileSync(testdata + file, "utf8"), { merge: true }).map((document) => {
    const [error] = document.errors;
    if (error !== undefined) throw new Error(`${file}: ${error.message}`);
    // `a×64` stands for 64 times the letter.
    const json = JSON.stringify(document.toJS({ maxAliasCount: -1 }));
    return JSON.parse(json.replaceAll(/([a-z])×(\d+)/g, (_, letter: string, n: string) => letter.repeat(+n))) as T;
  });
}

export function kindOf({ apiVersion, kind }: { readonly apiVersion?: unknown; readonly kind?: unknown }): Kind {
  const found = builtinKinds.all.find((row) => row.kind === kind && formatApiVersion(row) === apiVersion);
  if (found === undefined) throw new Error(`${String(apiVersion)} ${String(kind)} is not served`);
  return found;
}

export function nameOf({ kind, group, version }: Kind): string {
  const hasOthers = builtinKinds.all.some((row) => row.kind === kind && row.group === group && row.version !== version);
  return [kind, hasOthers ? version : "", group.split(".")[0]].filter((part) => part !== "").join(".");
}
