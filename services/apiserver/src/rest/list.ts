// LIST: one page of objects in the form the client asked for.
import {
  badRequest,
  type FailureStatus,
  formatApiVersion,
  hasIndependentRows,
  type Kind,
  type KubeObject,
  tableOf,
} from "@keelson/api";
import type { Clock } from "@keelson/ports";
import {
  decodeContinue,
  encodeContinue,
  first,
  type Negotiated,
  parseListOptions,
  protobufMedia,
  type Shape,
} from "@keelson/rest";
import type { CachedObject } from "../cache/cached-object.ts";
import { atVersion } from "../extensions/at-version.ts";
import type { Conversions } from "../extensions/conversions.ts";
import { listObjectsAtOnce } from "../limits.ts";
import type { Outcome } from "../outcome.ts";
import { refusalOf } from "../past/ordinary-reads.ts";
import type { PastParts } from "../past/past-permissions.ts";
import { type Answer, answerFailure, answerObject } from "../request/answer.ts";
import { formFor } from "../request/negotiate.ts";
import type { RequestContext } from "../request/request-context.ts";
import type { ApiserverWorld } from "../world.ts";
import { judgeErased } from "./erased-versions.ts";
import { listBytes, type ListMetadata, partialMetadata } from "./forms.ts";
import type { HooksOf } from "./kind-hooks.ts";
import { listChunks, type ShapedList, shapedJsonChunks, shapedYamlChunks } from "./list-chunks.ts";
import { protobufList, protobufListChunks } from "./list-protobuf.ts";
import { pastWarningsOf } from "./past-warnings.ts";
import { type Page, readNextPage, readPage, type ReadStateParts, requestedRevisionOf } from "./read-state.ts";
import { type ObjectSelector, selectorOf } from "./selectors.ts";

export type ListParts = ReadStateParts &
  PastParts & {
    readonly conversions: Conversions;
    readonly hooksOf: HooksOf;
    readonly world: Pick<ApiserverWorld, "clock">;
  };

export async function list(parts: ListParts, context: RequestContext, kind: Kind): Promise<Answer> {
  const negotiated = formFor(context, kind.definition);
  if (!negotiated.ok) return answerFailure(negotiated.status);
  const form = negotiated.value;
  const read = await readRequestedPage(parts, context, kind);
  if (!read.ok) return answerFailure(read.status);
  const { page: whole, metadata } = read.value;
  const redact = parts.hooksOf(kind).redactionFor?.(context);
  const page = redact === undefined ? whole : { ...whole, objects: whole.objects.map(redact) };
  const failed = await prepareAll(parts, kind, page.objects);
  if (failed !== undefined) return answerFailure(failed);
  // At level RequestResponse the audit log needs the list, not its encoding.
  if (context.trail?.level === "RequestResponse") return answerWhole(shaped(context, kind, page, metadata, form.shape));
  if (form.shape.kind !== "object" || form.media === "yaml") {
    const count = page.objects.length;
    return answerShaped(shaped(context, kind, page, metadata, form.shape), form, { count, clock: parts.world.clock });
  }
  const isProtobuf = form.media === "protobuf";
  const head = { code: 200, contentType: isProtobuf ? protobufMedia : "application/json" };
  if (page.objects.length <= listObjectsAtOnce)
    return { ...head, kind: "bytes", bytes: (isProtobuf ? protobufList : listBytes)(kind, metadata, page.objects) };
  const pieces = (isProtobuf ? protobufListChunks : listChunks)(kind, metadata, page.objects, parts.world.clock);
  return { ...head, kind: "pieces", pieces };
}

export type RequestedPage = { readonly page: Page; readonly metadata: ListMetadata; readonly selector: ObjectSelector };

/** Reads the page that the query of a list or of a deletecollection selects. */
export async function readRequestedPage(
  parts: ListParts,
  context: RequestContext,
  kind: Kind,
): Promise<Outcome<RequestedPage>> {
  const parsed = parseListOptions(context.query, false);
  if (!parsed.ok) return parsed;
  const options = parsed.value;
  const selector = selectorOf(kind, options, context.info);
  if (!selector.ok) return selector;
  const token = options.continue === "" ? undefined : decodeContinue(options.continue);
  if (token?.ok === false) return { ok: false, status: badRequest(token.problem) };
  if (token !== undefined && options.resourceVersion !== undefined && options.resourceVersion !== 0)
    return { ok: false, status: badRequest("specifying resource version is not allowed when using continue") };
  const isList = context.info.verb !== "deletecollection";
  // Upstream deletes page by page, so a resource version selects exactly that state, as in a list with a limit.
  const wanted = requestedRevisionOf(isList ? options : { ...options, limit: 1 });
  // Only a list that says `Exact` reads the archive. A reflector resumes with a limit alone, and must get 410 like its
  // watch, or it would repeat both for ever.
  const isExact = isList && (token === undefined ? options.match === "Exact" : token.token.isExact === true);
  const past = token?.token.revision ?? (wanted.kind === "exact" ? wanted.revision : -1);
  const refusal = past > 0 ? await refusalOf(parts, context, { kind, revision: past, isExact }) : undefined;
  if (refusal !== undefined) return { ok: false, status: refusal };
  const request = {
    past: isExact ? parts.history.source : undefined,
    kind,
    namespace: context.info.namespace,
    start: token?.token.start ?? "",
    limit: isList && wanted.kind === "any" && token === undefined ? 0 : options.limit,
    selector: selector.value,
  };
  const read =
    token === undefined ? await readPage(parts, wanted, request) : await readNextPage(parts, token.token, request);
  if (!read.ok) return read;
  const lacking = judgeErased(context, read.value, selector.value);
  if (lacking !== undefined) return { ok: false, status: lacking };
  if (isExact) context.warnings.push(...pastWarningsOf(kind, read.value));
  const { revision, next, remaining } = read.value;
  const metadata: ListMetadata = {
    resourceVersion: String(revision),
    ...(next === undefined ? {} : { continue: encodeContinue({ revision, start: next, isExact }) }),
    ...(next === undefined || remaining === undefined || selector.value.selective
      ? {}
      : { remainingItemCount: remaining }),
  };
  return { ok: true, value: { page: read.value, metadata, selector: selector.value } };
}

/** Converts every object of a page to the version of `kind`. */
export async function prepareAll(
  parts: ListParts,
  kind: Kind,
  objects: readonly CachedObject[],
): Promise<FailureStatus | undefined> {
  // Without a conversion webhook the objects need not be parsed.
  if (kind.custom?.conversion === undefined) return undefined;
  return parts.conversions.prepare(
    kind,
    objects.map(({ object }) => object),
  );
}

/** A list in any other form than that of whole objects in JSON or protobuf. */
function answerShaped(
  shapedList: ShapedList,
  { media }: Negotiated,
  { count, clock }: { readonly count: number; readonly clock: Clock },
): Answer {
  if (media === "yaml" && count > 0)
    return { kind: "pieces", code: 200, contentType: "application/yaml", pieces: shapedYamlChunks(shapedList, clock) };
  if (media === "json" && count > listObjectsAtOnce)
    return { kind: "pieces", code: 200, contentType: "application/json", pieces: shapedJsonChunks(shapedList, clock) };
  return answerWhole(shapedList);
}

function answerWhole({ envelope, field, items }: ShapedList): Answer {
  return answerObject({ ...envelope, [field]: [...items] });
}

function shaped(context: RequestContext, kind: Kind, page: Page, metadata: ListMetadata, shape: Shape): ShapedList {
  // The pages of a long list would only push each other out of the cache of parsed objects.
  const isLong = page.next !== undefined || page.objects.length > listObjectsAtOnce;
  const objects = page.objects
    .values()
    .map((cached) => atVersion(isLong && kind.custom === undefined ? cached.transient : cached.object, kind));
  switch (shape.kind) {
    case "object":
      return {
        envelope: { kind: kind.listKind, apiVersion: formatApiVersion(kind), metadata },
        field: "items",
        items: objects,
      };
    case "metadata":
      return {
        envelope: { kind: "PartialObjectMetadataList", apiVersion: `meta.k8s.io/${shape.version}`, metadata },
        field: "items",
        items: objects.map((object) => partialMetadata(object, shape.version)),
      };
    case "table": {
      const tableWith = (rowObjects: readonly KubeObject[]): Table =>
        tableAnswer(context, kind, rowObjects, { version: shape.version, metadata, header: true });
      const { rows: _rows, ...envelope } = tableWith([]);
      const items = hasIndependentRows(kind)
        ? objects.map((object) => tableWith([object]).rows[0])
        : tableWith([...objects]).rows;
      return { envelope, field: "rows", items };
    }
  }
}

type Table = Readonly<Record<string, unknown>> & { readonly rows: readonly unknown[] };

export type TableOptions = {
  readonly version: string;
  readonly metadata: { readonly resourceVersion?: string | undefined };
  readonly header: boolean;
  /** Wall clock, for ages; default: the start of the request. */
  readonly nowMs?: number;
};

/** A Table of `objects` with the columns of their kind. */
export function tableAnswer(
  context: RequestContext,
  kind: Kind,
  objects: readonly KubeObject[],
  options: TableOptions,
): Table {
  const include = first(context.query, "includeObject");
  const table = tableOf(kind, objects, {
    nowMs: options.nowMs ?? context.startedMs,
    printer: kind.custom?.printer,
    includeObject: include === "None" || include === "Object" ? include : "Metadata",
  });
  return {
    kind: "Table",
    apiVersion: `meta.k8s.io/${options.version}`,
    metadata: options.metadata,
    columnDefinitions: options.header ? table.columnDefinitions : null,
    rows: table.rows,
  };
}
