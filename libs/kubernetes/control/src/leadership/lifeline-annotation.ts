// Writes and reads the annotation with which a Lease locates its holder's lifeline.
import type { Lifeline } from "@keelson/ports";
import { lifelineAnnotation } from "./contract.ts";

type Annotations = Readonly<Record<string, string>>;

/** Removes the annotation if `lifeline` is undefined. */
export function withLifeline(annotations: Annotations | undefined, lifeline: Lifeline | undefined): Annotations {
  const { [lifelineAnnotation]: _previous, ...others } = annotations ?? {};
  if (lifeline === undefined) return others;
  return {
    ...others,
    [lifelineAnnotation]: [lifeline.address, lifeline.boot, lifeline.network ?? ""].join(" ").trim(),
  };
}

export function parseLifeline(annotation: string | undefined): Lifeline | undefined {
  const [address = "", boot = "", network] = annotation?.split(" ") ?? [];
  return address === "" || boot === "" ? undefined : { address, boot, network };
}
