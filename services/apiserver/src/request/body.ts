// Reading request bodies: bounded, decoded for the kind that the path names, warnings collected.
import { text } from "@keelson/base";
import {
  decodeBody,
  type ExpectedKind,
  type FieldValidation,
  type JsonObject,
  type Kind,
  type KubeObject,
  parseYaml,
  type Subresource,
} from "@keelson/api";
import { bodyBytesMax } from "../limits.ts";
import type { Outcome } from "../outcome.ts";
import type { RequestContext } from "./request-context.ts";

/** The media type of the body, lower case, without parameters. */
export function mediaTypeOf(context: RequestContext): string {
  return (context.request.headers["content-type"] ?? "").split(";")[0]?.trim().toLowerCase() ?? "";
}

export function expectedOf(kind: Kind, subresource?: Subresource): ExpectedKind {
  if (subresource === undefined)
    return {
      group: kind.group,
      version: kind.version,
      kind: kind.kind,
      definition: kind.definition,
      custom: kind.custom,
    };
  return {
    group: subresource.group,
    version: subresource.version,
    kind: subresource.kind,
    definition: subresource.definition,
    custom: subresource.definition === undefined ? kind.custom : undefined,
  };
}

/** The object in the body. */
export async function readObject(
  context: RequestContext,
  expected: ExpectedKind,
  fieldValidation: FieldValidation,
): Promise<Outcome<KubeObject>> {
  const bytes = await context.request.body(bodyBytesMax);
  const decoded = decodeBody(bytes, mediaTypeOf(context), { expected, fieldValidation });
  if (!decoded.ok) return decoded;
  context.warnings.push(...decoded.warnings);
  context.trail?.sends(decoded.object);
  return { ok: true, value: decoded.object };
}

/** The bytes of a patch. */
export async function readPatch(context: RequestContext): Promise<Uint8Array> {
  const bytes = await context.request.body(bodyBytesMax);
  if (context.trail !== undefined) {
    const parsed = parseYaml(text(bytes));
    if (parsed.ok) context.trail.sends(parsed.value);
  }
  return bytes;
}

/** The DeleteOptions in the body, if any. They are accepted in every group version. */
export async function readDeleteOptions(context: RequestContext): Promise<Outcome<JsonObject | undefined>> {
  const bytes = await context.request.body(bodyBytesMax);
  if (bytes.length === 0) return { ok: true, value: undefined };
  const expected: ExpectedKind = {
    group: "",
    version: "v1",
    kind: "DeleteOptions",
    definition: "meta.v1.DeleteOptions",
  };
  const decoded = decodeBody(bytes, mediaTypeOf(context), { expected, fieldValidation: "Ignore", anyVersion: true });
  if (!decoded.ok) return decoded;
  context.trail?.sends(decoded.object);
  return { ok: true, value: decoded.object as unknown as JsonObject };
}
