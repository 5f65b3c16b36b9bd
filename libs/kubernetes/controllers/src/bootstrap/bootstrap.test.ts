// Tests that cluster-info is signed for each bootstrap token, and that expired tokens are deleted.
import { createHmac } from "node:crypto";
import type { Action, ConfigMap, ObjectLike, Plan, Secret } from "@keelson/api";
import { encodeBase64, utf8 } from "@keelson/base";
import { expect, it } from "vitest";
import { contextAt, noon, tableView } from "../../test/table-view.ts";
import { tokenCleaner } from "./cleaner.ts";
import { detachedSignature, type HmacSha256 } from "./signature.ts";
import { bootstrapSigner } from "./signer.ts";

const hmac: HmacSha256 = (key, bytes) => createHmac("sha256", key).update(bytes).digest();
const hour = 3_600_000;

function token(id: string, more: Readonly<Record<string, string>> = {}): Secret {
  const data = { "token-id": id, "token-secret": "0123456789abcdef", "usage-bootstrap-signing": "true", ...more };
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: { namespace: "kube-system", name: `bootstrap-token-${id}`, uid: id },
    type: "bootstrap.kubernetes.io/token",
    data: Object.fromEntries(Object.entries(data).map(([key, value]) => [key, encodeBase64(utf8(value))])),
  };
}

function info(data: Readonly<Record<string, string>>): ConfigMap {
  return { apiVersion: "v1", kind: "ConfigMap", metadata: { namespace: "kube-public", name: "cluster-info" }, data };
}

function signed(objects: readonly ObjectLike[], nowMs = noon): Plan {
  return bootstrapSigner(hmac).plan(tableView(objects), "kube-public/cluster-info", contextAt(nowMs));
}

function written(plan: Plan): unknown {
  const action: Action | undefined = plan.steps.flat()[0];
  return action?.verb === "update" ? (action.object as ConfigMap).data : undefined;
}

it("the signature is the one that upstream's readers make", () => {
  const content = "Hello from the other side. I must have called a thousand times.";
  const signature = detachedSignature(content, { id: "joshua", secret: "my voice is my passcode" }, hmac);
  expect(signature).toBe("eyJhbGciOiJIUzI1NiIsImtpZCI6Impvc2h1YSJ9..VShe2taLd-YTrmWuRkcL_8QTNDHYxQIEBsAYYiIj1_8");
});

it("the cluster's kubeconfig is signed for each token that may, until the token ends", () => {
  const ends = { expiration: new Date(noon + hour).toISOString() };
  const tokens = [token("aaaaaa"), token("bbbbbb", ends), token("cccccc", { "usage-bootstrap-signing": "false" })];
  const first = signed([info({ kubeconfig: "k", "jws-kubeconfig-dddddd": "old" }), ...tokens]);
  const data = written(first) as Readonly<Record<string, string>>;
  expect(Object.keys(data).sort()).toEqual(["jws-kubeconfig-aaaaaa", "jws-kubeconfig-bbbbbb", "kubeconfig"]);
  expect(first.wakeAtMs).toBe(noon + hour);
  expect(signed([info(data), ...tokens]).steps).toEqual([]);
  const later = written(signed([info(data), ...tokens], noon + hour)) as object;
  expect(Object.keys(later).sort()).toEqual(["jws-kubeconfig-aaaaaa", "kubeconfig"]);
  expect(signed(tokens).steps).toEqual([]);
});

it("a token is deleted when it has ended, and looked at again just then", () => {
  const clean = (secret: Secret, nowMs = noon): Plan =>
    tokenCleaner.plan(tableView([secret]), "kube-system/bootstrap-token-aaaaaa", contextAt(nowMs));
  const ending = token("aaaaaa", { expiration: new Date(noon + hour).toISOString() });
  expect(clean(ending)).toMatchObject({ steps: [], wakeAtMs: noon + hour });
  expect(clean(ending, noon + hour).steps).toEqual([
    [expect.objectContaining({ verb: "delete", key: "kube-system/bootstrap-token-aaaaaa", uid: "aaaaaa" })],
  ]);
  expect(clean(token("aaaaaa"))).toEqual({ steps: [], why: "" });
  expect(clean(token("aaaaaa", { expiration: "soon" })).steps).toHaveLength(1);
});
