// Unique strings in names, values, causes and log lines. An answer that contains one has revealed what holds it.

/** The letter of each type is the third of its markers. */
const letters = { name: "n", value: "v", secret: "s", cause: "c", line: "l" } as const;

export type MarkerType = keyof typeof letters;

export class Markers {
  #count = 0;

  /** Nine characters, so that its base64 is the same wherever it starts a value. */
  next(type: MarkerType): string {
    return `zq${letters[type]}${String(this.#count++).padStart(5, "0")}x`;
  }
}

export function isOfType(marker: string, type: MarkerType): boolean {
  return marker[2] === letters[type];
}

const encodedSecret = new RegExp(`${btoa(`zq${letters.secret}`)}[A-Za-z0-9+/]{8}`, "g");

/** Also those of Secrets in base64. */
export function markersIn(text: string): ReadonlySet<string> {
  return new Set([...(text.match(/zq[a-z]\d{5}x/g) ?? []), ...(text.match(encodedSecret) ?? []).map(atob)]);
}
