// Trust bundles and pod certificates in projected volumes.
import { deepStrictEqual } from "node:assert";
import { createPrivateKey, X509Certificate } from "node:crypto";
import type { PodSpec, VolumeProjection } from "@keelson/api";
import { createTestSigner, decision, type RequestedKey } from "../../../../integration/certificates/signer.ts";
import { idle, shell } from "../../manifests.ts";
import type { Scenario } from "../../scenario.ts";

function projecting(...sources: readonly VolumeProjection[]): Partial<PodSpec> {
  const containers = [shell("main", idle, { volumeMounts: [{ name: "v", mountPath: "/v" }] })];
  return { containers, volumes: [{ name: "v", projected: { sources } }] };
}

export const scenarios: readonly Scenario[] = [
  {
    name: "trust bundles are projected by name and by signer, and follow changes",
    fields: [
      "VolumeProjection.clusterTrustBundle",
      ...["name", "signerName", "labelSelector", "optional", "path"].map(
        (field) => `ClusterTrustBundleProjection.${field}`,
      ),
    ],
    timeoutSeconds: 120,
    run: async (t) => {
      const [a, b] = [(await createTestSigner()).ca, (await createTestSigner()).ca];
      const signerName = `example.com/${t.namespace}`;
      const nameOf = (suffix: string): string => `example.com:${t.namespace}:${suffix}`;
      const bundle = (suffix: string, trustBundle: string, state: string) =>
        t.create({
          kind: "ClusterTrustBundle",
          metadata: { name: nameOf(suffix), labels: { state } },
          spec: { signerName, trustBundle },
        });
      await bundle("a", `a comment\n${a}`, "live");
      await bundle("b", a + b, "next");
      const sources = [
        { path: "named", name: nameOf("a") },
        { path: "live", signerName, labelSelector: { matchLabels: { state: "live" } } },
        { path: "all", signerName, labelSelector: {} },
        { path: "unselected", signerName, optional: true },
        { path: "absent", name: nameOf("absent"), optional: true },
        { path: "api", signerName: "kubernetes.io/kube-apiserver-serving", labelSelector: {} },
      ];
      await t.pod("p", projecting(...sources.map((clusterTrustBundle) => ({ clusterTrustBundle }))));
      await t.pod(
        "waits",
        projecting({ clusterTrustBundle: { path: "x", signerName: `${signerName}-x`, labelSelector: {} } }),
      );
      await t.ready("p");
      t.observe(
        "certificates and modes",
        await t.sh("p", "cd /v; for f in *; do echo $f $(grep -c BEGIN $f) $(stat -Lc %a $f); done"),
      );
      t.observe("only the certificate is kept", (await t.sh("p", "cat /v/named")) === a.trim());
      t.observe(
        "the API's bundle is its CA",
        (await t.exec("p", '[ "$(cat /v/api)" = "$(cat /var/run/secrets/kubernetes.io/serviceaccount/ca.crt)" ]')).code,
      );
      t.observe("a missing bundle", (await t.event("waits", "FailedMount", /ClusterTrustBundle/)).message);
      await t.patch("ClusterTrustBundle", nameOf("b"), { metadata: { labels: { state: "live" } } });
      // Upstream's kubelet updates a volume only when it syncs the pod.
      await t.patch("Pod", "p", { metadata: { annotations: { sync: "now" } } });
      t.observe("after a change", await t.eventually("the update", () => t.sh("p", "grep -c BEGIN /v/live | grep 2")));
    },
  },
  {
    name: "a pod's certificate request carries its annotations for the signer",
    fields: ["PodCertificateProjection.userAnnotations"],
    timeoutSeconds: 120,
    run: async (t) => {
      const wanted = { signerName: "example.com/pods", keyType: "ED25519", credentialBundlePath: "bundle" };
      await t.pod("p", projecting({ podCertificate: { ...wanted, userAnnotations: { "example.com/role": "web" } } }));
      const [request] = await t.untilAll("PodCertificateRequest", ({ length }) => length > 0);
      t.observe(
        "annotations",
        (request?.["spec"] as Record<string, unknown> | undefined)?.["unverifiedUserAnnotations"],
      );
    },
  },
  {
    name: "a pod starts when its certificate is issued, and not when it is denied",
    fields: [
      "VolumeProjection.podCertificate",
      ...[
        "signerName",
        "keyType",
        "maxExpirationSeconds",
        "credentialBundlePath",
        "keyPath",
        "certificateChainPath",
        "userAnnotations",
      ].map((field) => `PodCertificateProjection.${field}`),
    ],
    timeoutSeconds: 120,
    run: async (t) => {
      type Spec = RequestedKey &
        Readonly<
          Record<
            "podName" | "signerName" | "serviceAccountName" | "maxExpirationSeconds" | "unverifiedUserAnnotations",
            unknown
          >
        >;
      // 1.34 does not have this field.
      const userAnnotations = t.side === "keelson" ? { "example.com/role": "web" } : undefined;
      const wanted = {
        signerName: "example.com/pods",
        keyType: "ECDSAP384",
        maxExpirationSeconds: 7200,
        userAnnotations,
      };
      const files = { credentialBundlePath: "bundle", keyPath: "key", certificateChainPath: "chain" };
      await t.pod("issued", {
        ...projecting({ podCertificate: { ...wanted, ...files } }),
        securityContext: { runAsUser: 7 },
      });
      await t.pod("denied", projecting({ podCertificate: { ...wanted, ...files } }));
      const signer = await createTestSigner();
      for (const { metadata, spec: found } of await t.untilAll("PodCertificateRequest", ({ length }) => length === 2)) {
        const spec = found as Spec;
        deepStrictEqual(spec.unverifiedUserAnnotations, userAnnotations);
        if (spec.podName === "issued")
          t.observe("request", [
            metadata?.generateName,
            metadata?.ownerReferences?.[0]?.name,
            spec.signerName,
            spec.serviceAccountName,
            spec.maxExpirationSeconds,
          ]);
        const status =
          spec.podName === "issued"
            ? await signer.issue(spec, Date.now())
            : { conditions: [decision("Denied", Date.now())] };
        await t.patch("PodCertificateRequest", `${metadata?.name}/status`, { status });
      }
      await t.ready("issued");
      t.observe(
        "files",
        await t.sh("issued", "cd /v; stat -Lc '%n %a %u' *; grep BEGIN bundle; cat key chain | cmp - bundle"),
      );
      const key = createPrivateKey(await t.sh("issued", "cat /v/key"));
      t.observe("key", [
        key.asymmetricKeyDetails,
        new X509Certificate(await t.sh("issued", "cat /v/chain")).checkPrivateKey(key),
      ]);
      t.observe("denial", (await t.event("denied", "FailedMount", /denied/)).message.replace(/.*denied: /, ""));
    },
  },
];
