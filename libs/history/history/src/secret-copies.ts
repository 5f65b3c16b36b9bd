// Finds the annotations and labels of a Secret that may give one of its values away. Tools and people repeat values
// there: as a whole manifest, in a URL, encoded, or as a checksum from which a short password can be guessed.
import { type JsonObject, lastAppliedAnnotation, objectAt, textAt } from "@keelson/api";
import { decodeBase64Loose, encodeBase64, strictText, toHex, utf8 } from "@keelson/base";

export type MetadataField = readonly ["metadata", "annotations" | "labels", string];

/** Earlier versions of a Secret. Unless they are all of them, any annotation could hold a value that is not known. */
export type SecretPast = { readonly versions: readonly (JsonObject | undefined)[]; readonly isComplete: boolean };

export const noPast: SecretPast = { versions: [], isComplete: true };

/** The names that Kubernetes and common tools define. They say what manages a Secret, and hold no earlier values. */
const toolName =
  /^(?:[\w-]+\.)*(?:kubernetes\.io|k8s\.io|helm\.sh|cert-manager\.io|argoproj\.io|fluxcd\.io|keelson\.(?:io|dev))\//;
/** A name that announces a credential, such as `old-password`. */
const credentialName =
  /(?:pass(?:word|wd|phrase)?|pwd|token|secret|credentials?|api-?key)(?:[-_.]?(?:old|prev(?:ious)?|backup|\d+))?$/i;

/** A shorter value counts only as a whole word, because `a` or `1` is a part of nearly every text. */
const substringLengthMin = 6;
/** A longer annotation may be a compressed or encoded copy of the whole Secret. */
const annotationLengthMax = 256;
const manifest = /"(?:data|stringData)"/;
/** MD5 and longer, in hexadecimal. */
const checksum = /(?:^|[^\da-f])[\da-f]{32,}/i;

type MetadataEntry = { readonly part: MetadataField[1]; readonly name: string; readonly text: string };

/** `others` are further versions of the Secret, whose values its metadata may hold as well. */
export function copiesOfValues(secret: JsonObject, others: SecretPast = noPast): readonly MetadataField[] {
  const entries = metadataEntries(secret);
  if (entries.length === 0) return [];
  // The token controller copies the namespace's name into the data, and no name can be hidden.
  const names = [textAt(secret, "metadata", "namespace"), textAt(secret, "metadata", "name")];
  const forms = [secret, ...others.versions].flatMap(valuesOf).flatMap((value) => writtenFormsOf(value, names));
  const isCopy = ({ part, name, text }: MetadataEntry): boolean =>
    name === lastAppliedAnnotation ||
    (part === "annotations" && !toolName.test(name) && (!others.isComplete || credentialName.test(name))) ||
    text.length > annotationLengthMax ||
    manifest.test(text) ||
    checksum.test(text) ||
    forms.some((form) => mentions(text, form));
  return entries.filter(isCopy).map(({ part, name }) => ["metadata", part, name]);
}

/** Whether it has a label or an annotation whose meaning is not known. */
export function hasFreeMetadata(secret: JsonObject | undefined): boolean {
  return metadataEntries(secret).some(({ name }) => !toolName.test(name));
}

/** Whether Kubernetes or a common tool defines this label or annotation. */
export function isToolName(name: string): boolean {
  return toolName.test(name);
}

function metadataEntries(secret: JsonObject | undefined): readonly MetadataEntry[] {
  return (["annotations", "labels"] as const).flatMap((part) =>
    Object.entries(objectAt(secret, "metadata", part)).map(([name, value]) => ({ part, name, text: textAt(value) })),
  );
}

/** The values that are short enough to be in an annotation that stays. */
function valuesOf(secret: JsonObject | undefined): readonly Uint8Array[] {
  const texts = (field: string): readonly string[] =>
    Object.values(objectAt(secret, field))
      .map((value) => textAt(value))
      .filter((text) => text.length <= 2 * annotationLengthMax);
  return [...texts("data").flatMap((text) => decodeBase64Loose(text) ?? []), ...texts("stringData").map(utf8)];
}

/** Returns the ways in which a value is commonly written. A value that is one of `names` has none. */
export function writtenFormsOf(value: Uint8Array, names: readonly string[] = []): readonly string[] {
  // `echo password | base64` leaves a line end in the value, which a copy lacks.
  const text = strictText(value)?.trim();
  if (text === "" || names.includes(text ?? "\0")) return [];
  const bytes = text === undefined ? value : utf8(text);
  const written = text === undefined ? [] : [text, encodeURIComponent(text), JSON.stringify(text).slice(1, -1)];
  const hex = bytes.length < substringLengthMin ? [] : [toHex(bytes), toHex(bytes).toUpperCase()];
  return [...written, ...hex, encodeBase64(value), encodeBase64(bytes), ...partsInBase64(bytes)];
}

/** Inside a longer text such as `user:password`, the base64 of a value depends on its offset. */
function partsInBase64(bytes: Uint8Array): readonly string[] {
  return [0, 1, 2]
    .map((skipped) => bytes.subarray(skipped, bytes.length - ((bytes.length - skipped) % 3)))
    .map((wholeGroups) => encodeBase64(wholeGroups))
    .filter((part) => part.length >= substringLengthMin);
}

function mentions(text: string, form: string): boolean {
  if (form.length >= substringLengthMin) return text.includes(form);
  for (let at = text.indexOf(form); at >= 0; at = text.indexOf(form, at + 1)) {
    const neighbours = text.charAt(at - 1) + text.charAt(at + form.length);
    if (!/[a-z\d]/i.test(neighbours)) return true;
  }
  return false;
}
