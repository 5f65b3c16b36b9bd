// The metadata with which MemberAdd or MemberPromote replaces another member in the same step. etcd's API has no such
// call. The CLI writes it and the Cluster service reads it.
import type { RpcMetadata } from "@keelson/ports";

const name = "keelson-replaces";

export function replacesMetadata(id: bigint): RpcMetadata {
  return { [name]: id.toString(16).padStart(16, "0") };
}

/** The id of the member to replace: undefined when there is none, `malformed` when it is invalid. */
export function replacedMember(metadata: RpcMetadata): bigint | "malformed" | undefined {
  const value = metadata[name];
  if (value === undefined) return undefined;
  return /^[0-9a-f]{1,16}$/.test(value) ? BigInt(`0x${value}`) : "malformed";
}
