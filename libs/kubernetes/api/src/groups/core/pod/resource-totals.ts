// What the containers of a pod request, or are limited to, together.
import type { Container, PodSpec } from "../../../gen/core-v1.ts";
import { isHugePages } from "../../../validation/resources.ts";
import { addQuantity, compareQuantity, type Quantity, quantityOf, zeroQuantity } from "../../../values/quantity.ts";
import { isSidecar } from "./well-known.ts";

/** The resources that `spec.resources` may name. */
export function isPodLevelResource(name: string): boolean {
  return name === "cpu" || name === "memory" || isHugePages(name);
}

/** The peak over the pod's life. An init container runs alone with the sidecars that started before it. */
export function containerTotals(spec: PodSpec, list: "limits" | "requests"): ReadonlyMap<string, Quantity> {
  const running = new Map<string, Quantity>();
  const peak = new Map<string, Quantity>();
  const start = ({ resources }: Container, keepsRunning: boolean): void => {
    for (const [name, amount] of Object.entries(resources?.[list] ?? {})) {
      const sum = addQuantity(running.get(name) ?? zeroQuantity, quantityOf(amount));
      if (keepsRunning) running.set(name, sum);
      if (compareQuantity(sum, peak.get(name) ?? sum) >= 0) peak.set(name, sum);
    }
  };
  for (const container of spec.initContainers ?? []) start(container, isSidecar(container));
  for (const container of spec.containers ?? []) start(container, true);
  return peak;
}
