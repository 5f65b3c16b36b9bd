// Subjects of the event log. A revision is published under the tokens of its key's directory followed by `_` in
// the place of the object's name, so that whole resources and namespaces can be subscribed to and permitted.
// Invariant: a subject that belongs to a resource always matches that resource's wildcard.
import { crc32c, toHex, utf8 } from "@keelson/base";
import { otherResource, resourceOfKey } from "@keelson/wire";
import { eventLogLimits } from "./limits.ts";

export const beaconSubject = "evctl.beacon";
/** Everything a full follower listens to. */
export const liveWildcard = "ev.live.>";
/** Everything the stream captures. */
export const captureWildcard = "ev.*.>";
/** Fixed: in permissions a `*` stands for a whole token, so a family of names could not be granted. */
export const streamName = "EVLOG";

/** The tail of a revision that touches several resources. */
export const multiTail = "_multi";
const otherTail = "_other._";
const slash = 0x2f;
/** How each byte is written in a token: as itself if it means nothing to NATS, and otherwise as `%XX`. */
const byteTexts: readonly string[] = Array.from({ length: 256 }, (_, byte) => {
  const character = String.fromCharCode(byte);
  return /[\w:@=~!+,;()-]/.test(character) ? character : `%${toHex(Uint8Array.of(byte)).toUpperCase()}`;
});

/** The subject after `ev.live.` or `ev.fill.` for a revision that changed `keys` (at least one). */
export function subjectTail(keys: readonly Uint8Array[]): string {
  const [first = new Uint8Array(0), ...others] = keys;
  const resource = resourceOfKey(first);
  if (others.some((key) => resourceOfKey(key) !== resource)) return multiTail;
  const tail = directoryTail(first, resource);
  if (others.every((key) => directoryTail(key, resource) === tail)) return tail;
  // The keys are in several directories of one resource.
  return resource === otherResource ? otherTail : `k.registry.${resourceTokens(resource)}._`;
}

/** True when a revision under this tail touches several resources and so carries no values. */
export function isMultiTail(tail: string): boolean {
  return tail === multiTail;
}

export function liveSubject(tail: string): string {
  return `ev.live.${tail}`;
}

export function fillSubject(tail: string): string {
  return `ev.fill.${tail}`;
}

/** What a follower of these resources subscribes to. */
export function liveSubjectsOf(resources: readonly string[]): string[] {
  const subjects = resources.map((resource) =>
    resource === otherResource ? liveWildcard : `ev.live.k.registry.${resourceTokens(resource)}.>`,
  );
  return [...subjects, `ev.live.${multiTail}`];
}

/** The directory (everything up to and with the last `/`) that a tail stands for; undefined for shortened and mixed ones. */
export function directoryOfTail(tail: string): Uint8Array | undefined {
  const tokens = tail.split(".");
  if (tokens.at(-1) !== "_" || (tokens[0] !== "k" && tokens[0] !== "r")) return undefined;
  const bytes: number[] = tokens[0] === "k" ? [slash] : [];
  for (const token of tokens.slice(1, -1)) bytes.push(...tokenBytes(token), slash);
  return Uint8Array.from(bytes);
}

function directoryTail(key: Uint8Array, resource: string): string {
  const absolute = key[0] === slash;
  const start = absolute ? 1 : 0;
  // The tokens that name the resource: `registry`, and one or two more.
  const named = resource === otherResource ? 0 : resource.includes("/") ? 3 : 2;
  let tail = absolute ? "k" : "r";
  let from = start;
  for (let count = 1; from <= key.length; count++) {
    const found = key.indexOf(slash, from);
    if (found === -1 && count > named) break;
    const end = found === -1 ? key.length : found;
    tail += `.${token(key, from, end)}`;
    from = end + 1;
  }
  tail += "._";
  return tail.length + 8 <= eventLogLimits.subjectBytesMax ? tail : shortened(tail, resource);
}

/** The key itself is in the payload: the checksum only keeps the subject's shape deterministic. */
function shortened(tail: string, resource: string): string {
  const hash = crc32c(utf8(tail)).toString(16).padStart(8, "0");
  return resource === otherResource ? `_other.h.${hash}` : `k.registry.${resourceTokens(resource)}.h.${hash}`;
}

function resourceTokens(resource: string): string {
  return resource
    .split("/")
    .map((segment) => {
      const bytes = Uint8Array.from(tokenBytes(segment));
      return token(bytes, 0, bytes.length);
    })
    .join(".");
}

function token(bytes: Uint8Array, start: number, end: number): string {
  if (start >= end) return "%";
  let out = "";
  for (let i = start; i < end; i++) out += byteTexts[bytes[i] as number] as string;
  return out;
}

/** Bytes of a token, or of a resource segment (both write awkward bytes as `%XX`). */
function tokenBytes(text: string): number[] {
  if (text === "%") return [];
  const bytes: number[] = [];
  for (let i = 0; i < text.length; i++) {
    if (text[i] === "%") {
      bytes.push(Number.parseInt(text.slice(i + 1, i + 3), 16));
      i += 2;
    } else bytes.push(text.charCodeAt(i));
  }
  return bytes;
}
