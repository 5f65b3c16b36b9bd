// Looks for markers in whole directories. `findMarker` decodes what it reads, which takes too long for a machine's disk, so
// this encodes the markers instead. It also looks inside gzip and zstd streams, wherever in a file they begin.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { constants, gunzipSync, inflateRawSync, zstdDecompressSync } from "node:zlib";

const streamBytesMax = 256 << 20;
const partial = { finishFlush: constants.Z_SYNC_FLUSH, maxOutputLength: streamBytesMax };
const compressions = [
  {
    name: "gzip",
    magic: Buffer.from("1f8b08", "hex"),
    // Unlike gunzip, inflate ignores what follows the stream. A header without flags has ten bytes.
    decompress: (bytes: Buffer) =>
      bytes[3] === 0 ? inflateRawSync(bytes.subarray(10), partial) : gunzipSync(bytes, partial),
  },
  {
    name: "zstd",
    magic: Buffer.from("28b52ffd", "hex"),
    decompress: (bytes: Buffer) => zstdDecompressSync(bytes, { maxOutputLength: streamBytesMax }),
  },
];

export type Leak = { readonly path: string; readonly marker: string; readonly encoding: string };

type Form = { readonly marker: string; readonly encoding: string; readonly text: string };

/** Returns one leak for each marker in each regular file below `roots`. A marker needs at least 20 characters. */
export function searchFiles(roots: readonly string[], markers: readonly string[]): readonly Leak[] {
  const forms = markers.flatMap(formsOf);
  return roots.flatMap(filesBelow).flatMap((path) => {
    const found = formsIn(unlessGone(() => readFileSync(path)) ?? Buffer.alloc(0), forms);
    return [
      ...new Map(found.toReversed().map(({ marker, encoding }) => [marker, { path, marker, encoding }])).values(),
    ];
  });
}

/** A Secret's value is base64, and is base64 again where that Secret is embedded in JSON. */
function formsOf(marker: string): readonly Form[] {
  const once = base64Forms(marker);
  const texts = {
    text: [marker],
    hex: [Buffer.from(marker).toString("hex")],
    base64: once,
    "base64 of base64": once.flatMap(base64Forms),
  };
  return Object.entries(texts).flatMap(([encoding, all]) => all.map((text) => ({ marker, encoding, text })));
}

/** The digits that depend only on `text`, for each of its three offsets within a group of bytes. */
function base64Forms(text: string): readonly string[] {
  return [0, 1, 2].map((skipped) => btoa(text.slice(skipped, skipped + 3 * Math.floor((text.length - skipped) / 3))));
}

function formsIn(bytes: Buffer, forms: readonly Form[]): readonly Form[] {
  const found = forms.filter(({ text }) => bytes.includes(text, 0, "latin1"));
  for (const { name, magic, decompress } of compressions)
    for (let at = bytes.indexOf(magic); at >= 0; at = bytes.indexOf(magic, at + 1)) {
      let inner: Buffer;
      try {
        inner = decompress(bytes.subarray(at));
      } catch {
        continue; // other bytes that happen to look like the start of a stream
      }
      const inside = forms.filter(({ text }) => inner.includes(text, 0, "latin1"));
      found.push(...inside.map((form) => ({ ...form, encoding: `${name} of ${form.encoding}` })));
    }
  return found;
}

function filesBelow(folder: string): readonly string[] {
  return (unlessGone(() => readdirSync(folder, { withFileTypes: true })) ?? []).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return filesBelow(path);
    return entry.isFile() ? [path] : [];
  });
}

/** A running machine removes files at any time. */
function unlessGone<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}
