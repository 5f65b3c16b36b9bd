// v3lockpb.Lock: the lock recipe, run by the server. It does not fence: a holder does not notice that its lease has
// expired, so writers must compare the key's create revision.
import { RpcError, rpcStatus, unary, type RpcRegistration } from "@keelson/ports";
import type { StoreNode } from "../member/store-node.ts";
import { v3lockpb } from "@keelson/wire";
import { claim, claimPrefix, isStillHeld, recipe, release, waitForTurn, withLease } from "./recipe.ts";

const nothing = new Uint8Array(0);

export function lockService(node: StoreNode): RpcRegistration[] {
  return [
    unary(
      v3lockpb.Lock.Lock,
      recipe((request, context) =>
        withLease(node, request.lease, async (lease) => {
          const own = await claim(node, request.name, lease, nothing);
          try {
            await waitForTurn(
              node,
              claimPrefix(request.name),
              { revision: own.revision, isOwnLease: request.lease === 0n },
              context,
            );
          } catch (error) {
            await release(node, own.key);
            throw error;
          }
          if (!isStillHeld(node, own)) throw new RpcError(rpcStatus.unknown, "mutex: session is expired");
          return { header: node.headers.at(), key: own.key };
        }),
      ),
    ),
    unary(
      v3lockpb.Lock.Unlock,
      recipe(async (request) => ({ header: node.headers.at(await release(node, request.key)) })),
    ),
  ];
}
