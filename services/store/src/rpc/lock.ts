// v3lockpb.Lock: the lock recipe, run by the server. It does not fence: a holder does not notice that its lease has
// expired, so writers must compare the key's create revision.
import { RpcError, rpcStatus, type RpcRegistration } from "@keelson/ports";
import type { StoreNode } from "../member/store-node.ts";
import { v3lockpb } from "@keelson/wire";
import { acquire, recipeMethod, release } from "./recipe.ts";

const { Lock, Unlock } = v3lockpb.Lock;

export function lockService(node: StoreNode): RpcRegistration[] {
  return [
    recipeMethod(Lock, async (request, context) => {
      const own = await acquire(node, request, context);
      if (own === undefined) throw new RpcError(rpcStatus.unknown, "mutex: session is expired");
      return { header: node.headers.at(), key: own.key };
    }),
    recipeMethod(Unlock, async ({ key }) => ({ header: node.headers.at(await release(node, key)) })),
  ];
}
