// Resolves resourceFieldRef: a container's requests and limits for downward API variables and files.
import { parseQuantity, type Container, type Pod, type Quantity, type ResourceFieldSelector } from "@keelson/api";
import { amountsOfPod } from "../resources/amounts.ts";

/** The node's allocatable resources, which are the default for a container without a limit. */
export type Allocatable = Readonly<Record<string, string>>;

export type ResourceValue =
  | { readonly ok: true; readonly value: string }
  | { readonly ok: false; readonly message: string };

/** `own` is used if the reference has no containerName. */
export function resourceValue(
  pod: Pod,
  own: Container | undefined,
  reference: ResourceFieldSelector,
  allocatable: Allocatable,
): ResourceValue {
  const { containerName = "", resource } = reference;
  const all = [...(pod.spec?.containers ?? []), ...(pod.spec?.initContainers ?? [])];
  const container = containerName === "" ? own : all.find(({ name }) => name === containerName);
  if (container === undefined) return { ok: false, message: `container ${containerName} not found` };
  const match = /^(limits|requests)\.(cpu|memory|ephemeral-storage|hugepages-.+)$/.exec(resource);
  if (match === null) return { ok: false, message: `Unsupported container resource : ${resource}` };
  const [, list, name = ""] = match;
  const stated = quantity(container.resources?.[list as "limits" | "requests"]?.[name]);
  const isOpen = list === "limits" && !name.startsWith("hugepages-") && (stated === undefined || stated.nanos === 0n);
  const amount = isOpen ? (quantity(pod.spec?.resources?.limits?.[name] ?? allocatable[name]) ?? stated) : stated;
  const divisor = quantity(reference.divisor);
  const nanos = divisor === undefined || divisor.nanos === 0n ? 1_000_000_000n : divisor.nanos;
  return { ok: true, value: String(ceilDivide(amount?.nanos ?? 0n, nanos)) };
}

/** The memory that the containers of a pod may use together; undefined when one of them has no limit. */
export function podMemoryLimitBytes(pod: Pod): number | undefined {
  return amountsOfPod(pod).memoryLimitBytes || undefined;
}

function quantity(text: string | number | undefined): Quantity | undefined {
  return text === undefined ? undefined : parseQuantity(String(text));
}

function ceilDivide(amount: bigint, by: bigint): bigint {
  return (amount + by - 1n) / by;
}
