// Service accounts as API objects: tokens, automounting, and the root CA in every namespace.
import assert from "node:assert/strict";
import type { V1ConfigMap, V1ServiceAccount } from "@kubernetes/client-node";
import { isGone, replace, supportsOperations } from "../framework/api-operations.ts";
import type { Tests } from "../framework/suite.ts";
import { agnhost, type TestContext } from "../framework/test-context.ts";

const accounts = "/api/v1/namespaces/{namespace}/serviceaccounts";
const mountPath = "/var/run/secrets/kubernetes.io/serviceaccount";

const switches = { unset: undefined, on: true, off: false } as const;
type Switch = keyof typeof switches;

async function mountsToken(context: TestContext, account: Switch, pod: Switch): Promise<boolean> {
  const containers = [agnhost(context, ["pause"])];
  const own = switches[pod] === undefined ? {} : { automountServiceAccountToken: switches[pod] };
  const spec = { serviceAccountName: account, containers, ...own };
  const created = await context.pod(spec, { name: `${account}-${pod}` });
  return created.spec?.containers[0]?.volumeMounts?.some((mount) => mount.mountPath === mountPath) ?? false;
}

export const tests: Tests = {
  "ServiceAccounts should run through the lifecycle of a ServiceAccount": supportsOperations({
    at: "api/v1",
    resource: "serviceaccounts",
    object: { automountServiceAccountToken: false },
  }),

  "ServiceAccounts should update a ServiceAccount": async (context) => {
    await context.create(accounts, { metadata: { name: "account" }, automountServiceAccountToken: false });
    const updated = await replace<V1ServiceAccount>(context, `${accounts}/account`, (old) => ({
      ...old,
      automountServiceAccountToken: true,
    }));
    assert.equal(updated.automountServiceAccountToken, true);
    assert.equal((await context.read<V1ServiceAccount>(`${accounts}/account`)).automountServiceAccountToken, true);
  },

  "ServiceAccounts should allow opting out of API token automount": async (context) => {
    const all = Object.keys(switches) as Switch[];
    for (const name of all)
      await context.create(accounts, { metadata: { name }, automountServiceAccountToken: switches[name] });
    for (const account of all) {
      for (const pod of all) {
        // The pod's setting overrides the service account's.
        const expected = (switches[pod] ?? switches[account]) !== false;
        assert.equal(await mountsToken(context, account, pod), expected, `account ${account}, pod ${pod}`);
      }
    }
  },

  "ServiceAccounts should create a serviceAccountToken and ensure a successful TokenReview": async (context) => {
    await context.create(accounts, { metadata: { name: "account" } });
    const { status } = await context.create<{ status: { token: string } }>(`${accounts}/account/token`, {
      apiVersion: "authentication.k8s.io/v1",
      kind: "TokenRequest",
      spec: { expirationSeconds: 600 },
    });
    assert.notEqual(status.token, "");
    type Review = { status: { authenticated?: boolean; error?: string; user?: { username?: string } } };
    const review = await context.create<Review>("/apis/authentication.k8s.io/v1/tokenreviews", {
      spec: { token: status.token },
    });
    assert.equal(review.status.authenticated, true);
    assert.equal(review.status.error ?? "", "");
    assert.equal(review.status.user?.username, `system:serviceaccount:${context.namespace}:account`);
  },

  "ServiceAccounts should guarantee kube-root-ca.crt exist in any namespace": async (context) => {
    const path = "configmaps/kube-root-ca.crt";
    const ca = async (): Promise<string | undefined> => {
      if (await isGone(context, path)) return undefined;
      return (await context.read<V1ConfigMap>(path)).data?.["ca.crt"];
    };
    const first = await context.eventually("the CA ConfigMap", ca);
    assert.match(first, /^-----BEGIN CERTIFICATE-----/);
    await context.remove(path);
    assert.equal(await context.eventually("the CA ConfigMap to be recreated", ca), first);
    await context.patch(path, { data: { "ca.crt": "" } });
    await context.eventually("the CA ConfigMap to be reconciled", async () => (await ca()) === first);
  },
};
