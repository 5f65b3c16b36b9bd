// Limits on the search for what an object owns.

/** Beyond one of these, the answer says that it is incomplete. */
export const ownedSearch = {
  readsMax: 40_000,
  bytesMax: 256 * 1024 * 1024,
  pageItems: 500,
  /** A controller may shorten its own name in that of an object that it makes. */
  nameCharsMax: 40,
} as const;

/** The owned objects whose earlier values are looked for elsewhere. */
export const valueSourcesMax = 200;
