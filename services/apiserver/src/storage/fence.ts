// Fencing of a leader's writes. The header names a Lease, its term (leaseTransitions) and its holder. The Lease is
// checked in the same store transaction as the write, so a deposed leader's request has no effect however late it
// arrives. What this server knows of the Lease only decides what is compared first.
//
// Other programs send no such header. A write with a pod's token is checked against that pod instead, which must not have
// finished. The Lease of a pod is released only after it has.
import { AppError } from "@keelson/base";
import { type KubeObject, type PodIdentity, stringAt } from "@keelson/api";
import type { StoreGuard } from "@keelson/etcd-client";
import { parseStored } from "../cache/cached-object.ts";
import type { RequestContext } from "../request/request-context.ts";
import type { ObjectStore } from "./object-store.ts";

const fenceHeader = "keelson-fence";

const form = /^([a-z0-9-]{1,63})\/([a-z0-9.-]{1,253})\/([0-9]{1,15})\/([\x21-\x7e]{1,256})$/;
/** Matches no key, because the store's first write is revision 2. */
const noRevision = 1;

/** Undefined when the request carries no fence; throws `http.bad-fence`. */
export function fenceOf(objects: ObjectStore, { request, pod }: RequestContext): StoreGuard | undefined {
  const header = request.headers[fenceHeader];
  if (header === undefined) return pod && whileRunning(objects, pod);
  const [, namespace = "", name = "", transitions = "", holder = ""] = form.exec(header) ?? [];
  if (holder === "") {
    const shape = "<namespace>/<lease>/<leaseTransitions>/<holderIdentity>";
    throw new AppError("http.bad-fence", `the header ${fenceHeader} must be ${shape}`);
  }
  const isHeld = (lease: KubeObject | undefined): boolean => {
    const { holderIdentity, leaseTransitions = 0 } = (lease?.["spec"] ?? {}) as LeaseSpec;
    return holderIdentity === holder && leaseTransitions === Number(transitions);
  };
  const key = `/registry/leases/${namespace}/${name}`;
  const known = objects.lastKnown(key);
  // A renewal in flight reaches the store before this write, which would fail on the old revision and be sent again.
  const renewal = objects.inFlight(key);
  return {
    key,
    revision: isHeld(known?.object) ? (known?.revision ?? noRevision) : noRevision,
    value: isHeld(renewal?.object) ? renewal?.value : undefined,
    holds: (entry) => entry !== undefined && isHeld(parseStored(entry.value, entry.modRevision)),
  };
}

function whileRunning(objects: ObjectStore, { namespace, name, uid }: PodIdentity): StoreGuard {
  const isRunning = (pod: KubeObject | undefined): boolean =>
    pod?.metadata.uid === uid && !["Succeeded", "Failed"].includes(stringAt(pod, "status", "phase"));
  const key = `/registry/pods/${namespace}/${name}`;
  const known = objects.lastKnown(key);
  return {
    key,
    revision: isRunning(known?.object) ? (known?.revision ?? noRevision) : noRevision,
    holds: (entry) => entry !== undefined && isRunning(parseStored(entry.value, entry.modRevision)),
  };
}

type LeaseSpec = { readonly holderIdentity?: unknown; readonly leaseTransitions?: unknown };
