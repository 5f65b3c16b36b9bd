// Access modes, sizes and classes of PersistentVolumes and their claims.
import type { KubeObject } from "../../object/kube-object.ts";
import type { Problems } from "../../validation/problems.ts";
import { compareQuantity, quantityOf, zeroQuantity } from "../../values/quantity.ts";

const abbreviations: Readonly<Record<string, string>> = {
  ReadWriteOnce: "RWO",
  ReadOnlyMany: "ROX",
  ReadWriteMany: "RWX",
  ReadWriteOncePod: "RWOP",
};

const accessModes = ["ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce", "ReadWriteOncePod"];

export function validateAccessModes(modes: readonly string[], problems: Problems): void {
  for (const mode of modes) if (!accessModes.includes(mode)) problems.notSupported(mode, accessModes);
  if (modes.includes("ReadWriteOncePod") && modes.length > 1)
    problems.forbidden("may not use ReadWriteOncePod with other access modes");
}

export function validatePositive(amount: string, problems: Problems): void {
  if (compareQuantity(quantityOf(amount), zeroQuantity) <= 0) problems.invalid(amount, "must be greater than zero");
}

export function validateVolumeMode(mode: string | undefined, problems: Problems): void {
  problems.optionalOneOf(mode, ["Block", "Filesystem"]);
}

export function validateVolumeAmount(amount: string, problems: Problems): void {
  if (amount.startsWith("-")) problems.invalid(amount, "must be a valid resource quantity");
}

export const betaClassAnnotation = "volume.beta.kubernetes.io/storage-class";

export function betaClassWarnings({ metadata }: KubeObject): string[] {
  return metadata.annotations?.[betaClassAnnotation] === undefined
    ? []
    : [`metadata.annotations[${betaClassAnnotation}]: deprecated since v1.8; use "storageClassName" attribute instead`];
}

export function shortModes(modes: readonly string[] | undefined): string {
  const have = new Set(modes ?? []);
  return Object.entries(abbreviations)
    .filter(([mode]) => have.has(mode))
    .map(([, short]) => short)
    .join(",");
}
