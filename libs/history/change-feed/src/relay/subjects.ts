// The subject of a feed event in a relay's stream.
import { decodeBase64Loose, emptyBytes, text, utf8 } from "@keelson/base";
import type { EventHead } from "../follow.ts";
import { subjectDirectoriesMax, subjectDirectoryBytesMax } from "./limits.ts";

/** The subject without the stream's prefix, such as `objects.apps.deployments.shop.update`. */
export function subjectOf(head: EventHead): string {
  return `${subjectTokens(head).join(".")}.${head.type}`;
}

/** The filters that match a subject by its first token, its first two, and so on. The last is the subject itself. */
export function filtersOf(subject: string): readonly string[] {
  const tokens = subject.split(".");
  return tokens.map((_, i) => (i === tokens.length - 1 ? subject : `${tokens.slice(0, i + 1).join(".")}.>`));
}

function subjectTokens({ ref, key, keyBase64 }: EventHead): readonly string[] {
  if (ref !== undefined) {
    const names = [ref.group.replaceAll(".", "_") || "core", ref.resource, ref.namespace || "_"];
    return ["objects", ...names.map(subjectToken)];
  }
  const path = keyBase64 === undefined ? key : text(decodeBase64Loose(keyBase64) ?? emptyBytes);
  if (path === undefined) return ["control"];
  const directories = path.split("/").slice(0, -1).filter(Boolean).slice(0, subjectDirectoriesMax);
  const tooLongAt = directories.findIndex((name) => utf8(name).length > subjectDirectoryBytesMax);
  return ["keys", ...(tooLongAt < 0 ? directories : directories.slice(0, tooLongAt)).map(subjectToken)];
}

/** Percent-encodes a name, including the dot and the wildcards, which have a meaning in a subject. */
function subjectToken(name: string): string {
  if (/^[\w-]+$/.test(name)) return name;
  return encodeURIComponent(name).replaceAll(".", "%2E").replaceAll("*", "%2A");
}

/** The names that a stream may have. */
export const streamNamePattern = /^[\w-]{1,255}$/;
