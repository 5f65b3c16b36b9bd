// Calls for operations that may take minutes, and whose answers may have gigabytes.
import { prefixEnd, utf8 } from "@keelson/base";
import type { RpcMethod } from "@keelson/ports";
import { drainCall } from "../store/drain-call.ts";

/** Makes a call and throws its answer away. */
export async function drain<Request>(
  port: number,
  method: RpcMethod<Request, unknown>,
  request: Parameters<RpcMethod<Request, unknown>["encodeRequest"]>[0],
): Promise<void> {
  await drainCall(port, method.path, method.encodeRequest(request));
}

/** The keys with a prefix, as the fields of a request. */
export function withPrefix(prefix: string): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array } {
  return { key: utf8(prefix), rangeEnd: prefixEnd(utf8(prefix)) };
}
