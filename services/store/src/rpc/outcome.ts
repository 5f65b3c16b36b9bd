// Converts the state machine's outcomes for handlers: errors become RpcErrors, and results are narrowed to the proposed
// operation.
import { assert, unreachable } from "@keelson/base";
import type { ApplyResponse, ApplyResult, EtcdError } from "@keelson/etcd";
import { toRpcError, valueOf } from "../member/store-errors.ts";
import type { StoreNode } from "../member/store-node.ts";

export { valueOf };

/** Throws the error, if there is one. */
export function refuse(error: EtcdError | undefined): void {
  if (error !== undefined) throw toRpcError(error);
}

type Applied<Op extends ApplyResponse["op"]> = Extract<ApplyResponse, { readonly op: Op; readonly message: unknown }>;

/** The response of an applied `op`. */
export function appliedResponse<Op extends ApplyResponse["op"]>(op: Op, result: ApplyResult): Applied<Op> {
  const response = valueOf(result.outcome);
  assert(response.op === op, "the result is that of the operation proposed", { op, result: response.op });
  if (!("message" in response)) return unreachable(response as never);
  return response as Applied<Op>;
}

/** Its message. That of a put, a delete or a transaction may lack what they have read. */
export function messageOf<Op extends ApplyResponse["op"]>(op: Op, result: ApplyResult): Applied<Op>["message"] {
  return appliedResponse(op, result).message;
}

/** That message, with the header of its revision. */
export function responseOf<Op extends ApplyResponse["op"]>(node: StoreNode, op: Op, result: ApplyResult) {
  return { ...messageOf(op, result), header: node.headers.at(result.revision) };
}
