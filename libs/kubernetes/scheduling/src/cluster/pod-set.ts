// Index keys for sets of pods that are queried together.

/** Identifies the pods of one namespace, or of one controller. */
export type PodSet = `in ${string}` | `of ${string}`;

export function podsIn(namespace: string): PodSet {
  return `in ${namespace}`;
}

export function podsOf(controllerUid: string): PodSet {
  return `of ${controllerUid}`;
}
