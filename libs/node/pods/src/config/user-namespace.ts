// User namespaces (`hostUsers: false`): each pod's IDs, by default 0 to 65535, map to a range of host IDs that no other pod has. The
// ranges and the record of a pod's range are upstream's, so either kubelet can adopt the other's pods.
import { isJsonObject, parseJson } from "@keelson/api";
import type { Init } from "@keelson/base";
import { criv1 } from "@keelson/wire/external";

export type IdRange = { readonly first: number; readonly count: number };

/** The host keeps the IDs below this, and a pod gets as many by default. */
const hostIdsEnd = 65_536;
const idsEnd = 2 ** 32;

/**
 * The host IDs for all pods: those of the user `kubelet` in /etc/subuid and /etc/subgid, or else all above the host's own.
 * A string says why the files cannot be used.
 */
export function podIdPool(subuid: string, subgid: string, idsPerPod: number = hostIdsEnd): IdRange | string {
  const [users = [], groups = []] = [subuid, subgid].map((file) => file.match(/^kubelet:\S*/gm) ?? []);
  // The last range would include the ID -1, which the kernel rejects.
  if (users.length + groups.length === 0) return { first: idsPerPod, count: idsEnd - 2 * idsPerPod };
  if (users.length !== 1 || users.join() !== groups.join())
    return "the user kubelet must have one range in /etc/subuid, and the same in /etc/subgid";
  const [, first = 0, count = 0] = users.join().split(":").map(Number);
  const isValid = [first, count].every((id) => id >= idsPerPod && id % idsPerPod === 0) && first + count <= idsEnd;
  if (!isValid)
    return `the start and length of the user kubelet's range in /etc/subuid must be multiples of ${idsPerPod}`;
  return { first, count: Math.min(count, idsEnd - idsPerPod - first) };
}

/** Undefined if the pool is used up. */
export function freeIdRange(
  pool: IdRange,
  taken: readonly IdRange[],
  idsPerPod: number = hostIdsEnd,
): IdRange | undefined {
  for (let first = pool.first; first + idsPerPod <= pool.first + pool.count; first += idsPerPod)
    if (taken.every((range) => range.first + range.count <= first || first + idsPerPod <= range.first))
      return { first, count: idsPerPod };
  return undefined;
}

export function formatIdRange(range: IdRange): string {
  return JSON.stringify(mappingsOf(range));
}

/** Undefined if the record is damaged. */
export function parseIdRange(record: string): IdRange | undefined {
  const parsed = parseJson(record);
  const mappings = parsed.ok && isJsonObject(parsed.value) ? parsed.value["uidMappings"] : undefined;
  const mapping: unknown = Array.isArray(mappings) ? mappings[0] : undefined;
  const { hostId: first, length: count } = isJsonObject(mapping) ? mapping : {};
  if (typeof first !== "number" || typeof count !== "number") return undefined;
  return first >= hostIdsEnd && count > 0 && first + count <= idsEnd ? { first, count } : undefined;
}

/** The options that put a sandbox or container into the pod's user namespace; none without a range. */
export function userNamespaceOptions(range: IdRange | undefined): Pick<Init<criv1.NamespaceOption>, "usernsOptions"> {
  if (range === undefined) return {};
  const { uidMappings: uids, gidMappings: gids } = mappingsOf(range);
  return { usernsOptions: { mode: criv1.NamespaceMode.POD, uids, gids } };
}

/** Makes every mount ID-mapped, so that its files have the same owners inside the pod as on the host. */
export function withMappedMounts(
  config: Init<criv1.ContainerConfig>,
  range: IdRange | undefined,
): Init<criv1.ContainerConfig> {
  if (range === undefined) return config;
  return { ...config, mounts: (config.mounts ?? []).map((mount) => Object.assign({}, mount, mappingsOf(range))) };
}

function mappingsOf({ first, count }: IdRange): Pick<criv1.Mount, "uidMappings" | "gidMappings"> {
  const mappings = [{ hostId: first, containerId: 0, length: count }];
  return { uidMappings: mappings, gidMappings: mappings };
}
