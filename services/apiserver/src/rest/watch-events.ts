// The events of a watch on the wire: one JSON object per line, the object in the form the client asked for.
import { concatBytes, utf8 } from "@keelson/base";
import type { FailureStatus, Kind } from "@keelson/api";
import type { Shape } from "@keelson/rest";
import type { CachedObject } from "../cache/cached-object.ts";
import type { ChangeType } from "../cache/collection.ts";
import { atVersion } from "../extensions/at-version.ts";
import type { RequestContext } from "../request/request-context.ts";
import type { ApiserverWorld } from "../world.ts";
import { partialMetadata, variantOf, wholeBytes } from "./forms.ts";
import { tableAnswer } from "./list.ts";
import type { Watches } from "./shared-frames.ts";

export type WatchEventsParts = { readonly watches: Watches; readonly world: Pick<ApiserverWorld, "clock"> };

export type EventWriter = {
  readonly contentType: string;
  /** False if the connection's buffer is full and the caller should wait. */
  event(type: ChangeType, object: CachedObject): boolean;
  bookmark(object: object): void;
  error(status: FailureStatus): void;
};

const frameHead: Readonly<Record<ChangeType, Uint8Array>> = {
  ADDED: utf8('{"type":"ADDED","object":'),
  MODIFIED: utf8('{"type":"MODIFIED","object":'),
  DELETED: utf8('{"type":"DELETED","object":'),
};
const frameEnd = utf8("}\n");

export function createEventWriter(
  { world, watches }: WatchEventsParts,
  context: RequestContext,
  kind: Kind,
  shape: Shape,
): EventWriter {
  const { response, request } = context;
  // Keelson's clients ask for the change's trace context. Other clients never see the extra field.
  const traces = request.headers["keelson-watch-trace"] === "true" && shape.kind === "object";
  const line = (value: object): void => void response.write(utf8(`${JSON.stringify(value)}\n`));
  const rest = {
    contentType: "application/json",
    bookmark: (object: unknown) => line({ type: "BOOKMARK", object }),
    error: (status: FailureStatus) => line({ type: "ERROR", object: status }),
  };
  if (shape.kind === "table") {
    // Ages are computed per event, and column definitions are sent only once.
    let header = true;
    const event = (type: ChangeType, object: CachedObject): boolean => {
      const current = atVersion(object.object, kind);
      const table = tableAnswer(context, kind, [current], {
        version: shape.version,
        metadata: { resourceVersion: current.metadata.resourceVersion },
        header,
        nowMs: world.clock.wallMs(),
      });
      header = false;
      return response.write(frame(type, utf8(JSON.stringify(table)), frameEnd));
    };
    return { ...rest, event };
  }
  const form = `${shape.kind === "object" ? (traces ? "traced" : "") : shape.version} ${variantOf(kind)}`;
  const variants = { ADDED: `+${form}`, MODIFIED: `=${form}`, DELETED: `-${form}` };
  const encode = (type: ChangeType, object: CachedObject): Uint8Array => {
    if (shape.kind === "object") return frame(type, wholeBytes(object, kind), traces ? endWithTrace(object) : frameEnd);
    const metadata = partialMetadata(atVersion(object.object, kind), shape.version);
    return frame(type, utf8(JSON.stringify(metadata)), frameEnd);
  };
  return {
    ...rest,
    event: (type, object) => {
      const { frames } = watches;
      const variant = variants[type];
      return response.write(frames.find(object, variant) ?? frames.keep(object, variant, encode(type, object)));
    },
  };
}

function frame(type: ChangeType, object: Uint8Array, end: Uint8Array): Uint8Array {
  return concatBytes([frameHead[type], object, end]);
}

function endWithTrace({ traceparent }: CachedObject): Uint8Array {
  return traceparent === undefined ? frameEnd : utf8(`,"traceparent":${JSON.stringify(traceparent)}}\n`);
}
