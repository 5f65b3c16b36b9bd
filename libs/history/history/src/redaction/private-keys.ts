// Finds the private keys that a kind other than Secret holds, as OpenShift's Routes and many ConfigMaps do. A key cannot be
// guessed from a digest, so its placeholder has one, and changes exactly when the key does.
import { type JsonObject, textAt } from "@keelson/api";
import { crc32c, decodeBase64Loose, text as decodeText, utf8 } from "@keelson/base";
import { mapTexts, withField } from "../json.ts";
import { unrecordedValuesAnnotation } from "../recording/unrecorded-values.ts";

type Placeholder = (key: string) => string;

const pemBegin = /-----BEGIN [A-Z\d ]{0,40}PRIVATE KEY(?: BLOCK)?-----/g;
const pemEnd = /-----END [A-Z\d ]{0,40}PRIVATE KEY(?: BLOCK)?-----/g;
/** The base64 of `-----BEGIN`, with which an encoded PEM file starts, up to the end of that word. */
const encodedPem = /LS0tLS1CRUdJT[\w+/=-]*/g;

function hiddenKey(key: string): string {
  return `(private key ${crc32c(utf8(key)).toString(16).padStart(8, "0")}, hidden)`;
}

/** For an object that is shown. Returns the object itself if it has no key. */
export function hidePrivateKeys(object: JsonObject, placeholder: Placeholder = hiddenKey): JsonObject {
  return mapTexts(object, (text) => hidePrivateKeysIn(text, placeholder)) as JsonObject;
}

/** For an object that is saved. If it has a key it is also marked, so that nothing restores the placeholder. */
export function withoutPrivateKeys(object: JsonObject, placeholder?: Placeholder): JsonObject {
  const rest = hidePrivateKeys(object, placeholder);
  if (rest === object) return object;
  const version = textAt(object, "metadata", "resourceVersion");
  return withField(rest, ["metadata", "annotations", unrecordedValuesAnnotation], version);
}

/** Replaces each PEM block of a private key, also one that is encoded as base64. */
export function hidePrivateKeysIn(text: string, placeholder: Placeholder = hiddenKey): string {
  const plain = text.includes("PRIVATE KEY") ? replaceBlocks(text, placeholder) : text;
  if (!plain.includes("LS0tLS1CRUdJT")) return plain;
  return plain.replaceAll(encodedPem, (encoded) =>
    decodeText(decodeBase64Loose(encoded) ?? new Uint8Array()).includes("PRIVATE KEY") ? placeholder(encoded) : encoded,
  );
}

/** A first line without a last one is documentation, such as the description of a field in a schema. */
function replaceBlocks(text: string, placeholder: Placeholder): string {
  let replaced = "";
  let position = 0;
  for (const { index } of text.matchAll(pemBegin)) {
    if (index < position) continue;
    const end = text.slice(index).matchAll(pemEnd).next().value;
    if (end === undefined) break;
    const endIndex = index + end.index + end[0].length;
    replaced += text.slice(position, index) + placeholder(text.slice(index, endIndex));
    position = endIndex;
  }
  return replaced + text.slice(position);
}

/** Whether a line of a log, without its time, looks like one of a PEM block's body. Its first line may be out of sight. */
export function isKeyLine(line: string): boolean {
  return /^\s*[A-Za-z\d+/]{64}(?:[A-Za-z\d+/]{6})?\s*$/.test(line) && /[g-zG-Z+/]/.test(line);
}
