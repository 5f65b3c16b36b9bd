// Replaces the values of Secrets with placeholders that change when the values do. The digests that tell it stay in
// memory, because a stored digest would give away a short password.
import { fieldAt, type JsonObject, objectAt, textAt } from "@keelson/api";
import { encodeBase64, utf8 } from "@keelson/base";
import { mapSecretValues, unrecordedValuesAnnotation, withField, withoutFields } from "@keelson/history";
import { withoutPrivateKeys } from "@keelson/history";

/** In the list of what is left out, a label has this before its name, and an annotation nothing. */
const labelPrefix = "label:";
const digestLength = 16;

export class SecretValues {
  readonly #sha256: (text: string) => string;
  /** By the Secret's key in the store, and then by the key of its data. */
  readonly #digests = new Map<string, ReadonlyMap<string, string>>();

  constructor(sha256: (text: string) => string) {
    this.#sha256 = sha256;
  }

  /** For an object of any other kind. */
  withoutPrivateKeys(object: JsonObject): JsonObject {
    return withoutPrivateKeys(
      object,
      (key) => `(private key ${this.#sha256(key).slice(0, digestLength)}, not recorded)`,
    );
  }

  /** `recorded` is the Secret's previous version in the recording. */
  withoutValues(key: string, secret: JsonObject, recorded: JsonObject | undefined): JsonObject {
    const version = textAt(secret, "metadata", "resourceVersion");
    const data = Object.entries(objectAt(secret, "data")).map(([name, value]) => [name, textAt(value)] as const);
    const [known, digests] = [
      this.#digests.get(key),
      new Map(data.map(([name, value]) => [name, this.#sha256(value)])),
    ];
    this.#digests.set(key, digests);
    const [recordedVersion, ...leftOut] = textAt(recorded, "metadata", "annotations", unrecordedValuesAnnotation).split(
      " ",
    );
    const placeholderOf = (name: string): string => {
      const isSame = recordedVersion === version || (recordedVersion !== "" && known?.get(name) === digests.get(name));
      return (isSame && textAt(recorded, "data", name)) || encodeBase64(utf8(`not recorded (version ${version})`));
    };
    const hidden = mapSecretValues(secret, placeholderOf);
    const earlierDigests = new Set(known?.values());
    const isEarlierValue = (text: string): boolean =>
      [text, encodeBase64(utf8(text))].some((encoded) => earlierDigests.has(this.#sha256(encoded)));
    const found = metadataNames(secret).filter((name) => {
      const kept = fieldAt(hidden, ...pathOf(name));
      return kept === undefined || (kept !== "" && isEarlierValue(textAt(kept)));
    });
    // An annotation can keep an earlier value after the Secret has got a new one, so it stays left out.
    const copies = [...new Set([...leftOut, ...found])];
    return withField(
      withoutFields(hidden, copies.map(pathOf)),
      ["metadata", "annotations", unrecordedValuesAnnotation],
      [version, ...copies].join(" "),
    );
  }

  forget(key: string): void {
    this.#digests.delete(key);
  }
}

function metadataNames(secret: JsonObject): readonly string[] {
  const namesIn = (part: string): readonly string[] => Object.keys(objectAt(secret, "metadata", part));
  return [...namesIn("annotations"), ...namesIn("labels").map((name) => labelPrefix + name)];
}

function pathOf(name: string): readonly string[] {
  const isLabel = name.startsWith(labelPrefix);
  return isLabel ? ["metadata", "labels", name.slice(labelPrefix.length)] : ["metadata", "annotations", name];
}
