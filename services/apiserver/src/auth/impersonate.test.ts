// Tests the mode of constrained impersonation that depends on the requester's token. test/integration/releases has the others.
import { resourceAttributes } from "@keelson/rest";
import { expect, it } from "vitest";
import type { Authorizer } from "./authorizer.ts";
import { impersonate } from "./impersonate.ts";

const granted = ["impersonate:associated-node nodes", "impersonate-on:associated-node:list pods"];
const authorizer = {
  ask: async ({ verb, resource }) => ({ allowed: granted.includes(`${verb} ${resource}`), reason: "" }),
} satisfies Pick<Authorizer, "ask">;

function actAsNode(name: string, node: string) {
  const user = { name, uid: "", groups: [], extra: { "authentication.kubernetes.io/node-name": ["n1"] } };
  const request = resourceAttributes({ user, verb: "list", resource: "pods" });
  return impersonate(request, { headers: { "impersonate-user": `system:node:${node}` } }, authorizer);
}

it("a service account may impersonate only the node that its token is bound to", async () => {
  expect(await actAsNode("system:serviceaccount:a:agent", "n1")).toMatchObject({
    value: { user: { groups: ["system:nodes", "system:authenticated"] }, constraint: "impersonate:associated-node" },
  });
  expect(await actAsNode("system:serviceaccount:a:agent", "n2")).toMatchObject({ status: { code: 403 } });
  expect(await actAsNode("ada", "n1")).toMatchObject({ status: { code: 403 } });
});
