// Tests the publisher of the API servers' trust bundle, and the cleaner of PodCertificateRequests.
import { formatTime, type ObjectLike } from "@keelson/api";
import { caCertificate } from "@keelson/api/testing/certificates";
import { expect, test } from "vitest";
import { contextAt, noon, tableView } from "../../test/table-view.ts";
import { podCertificateRequestCleaner } from "./pod-request-cleaner.ts";
import { trustBundlePublisher } from "./trust-bundle-publisher.ts";

const apiVersion = "certificates.k8s.io/v1";

test("the current bundle is created before that of an earlier CA is deleted", () => {
  const signerName = "kubernetes.io/kube-apiserver-serving";
  const plan = (...objects: ObjectLike[]) =>
    trustBundlePublisher(caCertificate.repeat(2)).plan(tableView(objects), signerName, contextAt());
  const earlier = {
    apiVersion,
    kind: "ClusterTrustBundle",
    metadata: { name: "earlier" },
    spec: { signerName, trustBundle: "" },
  };
  const { steps } = plan(earlier);
  expect(steps).toMatchObject([
    [{ verb: "create", object: { spec: { trustBundle: caCertificate } } }],
    [{ verb: "delete", key: "earlier" }],
  ]);
  expect(plan((steps[0]?.[0] as { object: ObjectLike } | undefined)?.object ?? {}).steps).toEqual([]);
});

test("a PodCertificateRequest is deleted after half an hour", () => {
  const metadata = { namespace: "a", name: "r", creationTimestamp: formatTime(noon) };
  const view = tableView([{ apiVersion, kind: "PodCertificateRequest", metadata }]);
  const { wakeAtMs } = podCertificateRequestCleaner.plan(view, "a/r", contextAt());
  expect(wakeAtMs).toBe(noon + 1_800_000);
  expect(podCertificateRequestCleaner.plan(view, "a/r", contextAt(wakeAtMs)).steps).toMatchObject([
    [{ verb: "delete" }],
  ]);
});
