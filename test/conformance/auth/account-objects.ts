// Service accounts as API objects: tokens, automounting, and the root CA in every namespace.
import assert from "node:assert/strict";
import type { V1ConfigMap, V1ServiceAccount } from "@kubernetes/client-node";
import { isGone, replace, supportsOperations } from "../framework/api-operations.ts";
import type { Tests } from "../framework/suite.ts";
import { agnhost, type Trial } from "../framework/trial.ts";

const accounts = "/api/v1/namespaces/{namespace}/serviceaccounts";
const mountPath = "/var/run/secrets/kubernetes.io/serviceaccount";

const switches = { unset: undefined, on: true, off: false } as const;
type Switch = keyof typeof switches;

async function mountsToken(trial: Trial, account: Switch, pod: Switch): Promise<boolean> {
  const containers = [agnhost(trial, ["pause"])];
  const own = switches[pod] === undefined ? {} : { automountServiceAccountToken: switches[pod] };
  const spec = { serviceAccountName: account, containers, ...own };
  const created = await trial.pod(spec, { name: `${account}-${pod}` });
  return created.spec?.containers[0]?.volumeMounts?.some((mount) => mount.mountPath === mountPath) ?? false;
}

export const tests: Tests = {
  "ServiceAccounts should run through the lifecycle of a ServiceAccount": supportsOperations({
    at: "api/v1",
    resource: "serviceaccounts",
    object: { automountServiceAccountToken: false },
  }),

  "ServiceAccounts should update a ServiceAccount": async (trial) => {
    await trial.create(accounts, { metadata: { name: "account" }, automountServiceAccountToken: false });
    const updated = await replace<V1ServiceAccount>(trial, `${accounts}/account`, (old) => ({
      ...old,
      automountServiceAccountToken: true,
    }));
    assert.equal(updated.automountServiceAccountToken, true);
    assert.equal((await trial.read<V1ServiceAccount>(`${accounts}/account`)).automountServiceAccountToken, true);
  },

  "ServiceAccounts should allow opting out of API token automount": async (trial) => {
    const all = Object.keys(switches) as Switch[];
    for (const name of all)
      await trial.create(accounts, { metadata: { name }, automountServiceAccountToken: switches[name] });
    for (const account of all) {
      for (const pod of all) {
        // The pod's setting overrides the service account's.
        const expected = (switches[pod] ?? switches[account]) !== false;
        assert.equal(await mountsToken(trial, account, pod), expected, `account ${account}, pod ${pod}`);
      }
    }
  },

  "ServiceAccounts should create a serviceAccountToken and ensure a successful TokenReview": async (trial) => {
    await trial.create(accounts, { metadata: { name: "account" } });
    const { status } = await trial.create<{ status: { token: string } }>(`${accounts}/account/token`, {
      apiVersion: "authentication.k8s.io/v1",
      kind: "TokenRequest",
      spec: { expirationSeconds: 600 },
    });
    assert.notEqual(status.token, "");
    type Review = { status: { authenticated?: boolean; error?: string; user?: { username?: string } } };
    const review = await trial.create<Review>("/apis/authentication.k8s.io/v1/tokenreviews", {
      spec: { token: status.token },
    });
    assert.equal(review.status.authenticated, true);
    assert.equal(review.status.error ?? "", "");
    assert.equal(review.status.user?.username, `system:serviceaccount:${trial.namespace}:account`);
  },

  "ServiceAccounts should guarantee kube-root-ca.crt exist in any namespace": async (trial) => {
    const path = "configmaps/kube-root-ca.crt";
    const authority = async (): Promise<string | undefined> => {
      if (await isGone(trial, path)) return undefined;
      return (await trial.read<V1ConfigMap>(path)).data?.["ca.crt"];
    };
    const first = await trial.eventually("the authority", authority);
    assert.match(first, /^-----BEGIN CERTIFICATE-----/);
    await trial.remove(path);
    assert.equal(await trial.eventually("the CA ConfigMap to be recreated", authority), first);
    await trial.patch(path, { data: { "ca.crt": "" } });
    await trial.eventually("the CA ConfigMap to be reconciled", async () => (await authority()) === first);
  },
};
