// Estimates a request's width in seats. A list takes seats in proportion to the objects that it scans.

/** Maximum seats per request. */
const seatsMax = 10;
const objectsPerSeat = 100;

export type ListWidth = {
  /** Objects of the resource that are stored. */
  readonly stored: number;
  /** 0: none. */
  readonly limit: number;
};

/** `list` is undefined for other verbs. */
export function seatsFor(list: ListWidth | undefined): number {
  if (list === undefined) return 1;
  const seen = list.limit > 0 ? Math.min(list.limit, list.stored) : list.stored;
  return Math.min(seatsMax, Math.max(1, Math.ceil(seen / objectsPerSeat)));
}
