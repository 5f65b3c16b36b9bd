// Default StorageClasses and IngressClasses. An annotation marks them, and if there are several the newest wins.
import type { ObjectLike } from "../plan/resource-type.ts";

/** Annotations of a StorageClass and of an IngressClass that is the default of its kind. */
const defaultClassAnnotations = {
  storage: ["storageclass.kubernetes.io/is-default-class", "storageclass.beta.kubernetes.io/is-default-class"],
  ingress: ["ingressclass.kubernetes.io/is-default-class"],
} as const;

/** The default among `classes`; undefined when none is marked. */
export function defaultClass<T extends ObjectLike>(
  kind: keyof typeof defaultClassAnnotations,
  classes: readonly T[],
): T | undefined {
  const isDefault = ({ metadata }: ObjectLike): boolean =>
    defaultClassAnnotations[kind].some((name) => metadata?.annotations?.[name] === "true");
  return classes.filter(isDefault).toSorted(byAge)[0];
}

/** Youngest first, then by name. */
function byAge({ metadata: a }: ObjectLike, { metadata: b }: ObjectLike): number {
  const [madeA, madeB] = [a?.creationTimestamp ?? "", b?.creationTimestamp ?? ""];
  if (madeA !== madeB) return madeA > madeB ? -1 : 1;
  return (a?.name ?? "") < (b?.name ?? "") ? -1 : 1;
}
