// Index keys for sets of pods that are queried together.

/** Identifies the pods of one namespace, or of one controller. */
export type Crowd = `in ${string}` | `of ${string}`;

export function podsIn(namespace: string): Crowd {
  return `in ${namespace}`;
}

export function podsOf(controllerUid: string): Crowd {
  return `of ${controllerUid}`;
}
