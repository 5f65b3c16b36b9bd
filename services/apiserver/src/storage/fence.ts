// Fencing of a leader's writes. The header names a Lease, its term (leaseTransitions) and its holder. The Lease is
// checked in the same store transaction as the write, so a deposed leader's request has no effect however late it
// arrives. What this server knows of the Lease only decides what is compared first.
import { AppError } from "@keelson/base";
import type { KubeObject } from "@keelson/api";
import type { StoreGuard } from "@keelson/etcd-client";
import { parseStored } from "../cache/cached-object.ts";
import type { RequestContext } from "../request/request-context.ts";
import type { ObjectStore } from "./object-store.ts";

const fenceHeader = "keelson-fence";

const form = /^([a-z0-9-]{1,63})\/([a-z0-9.-]{1,253})\/([0-9]{1,15})\/([\x21-\x7e]{1,256})$/;
/** Matches no key, because the store's first write is revision 2. */
const noRevision = 1;

/** Undefined when the request carries no fence; throws `http.bad-fence`. */
export function fenceOf(objects: ObjectStore, { request }: RequestContext): StoreGuard | undefined {
  const header = request.headers[fenceHeader];
  if (header === undefined) return undefined;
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

type LeaseSpec = { readonly holderIdentity?: unknown; readonly leaseTransitions?: unknown };
