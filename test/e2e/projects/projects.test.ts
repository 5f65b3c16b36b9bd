// Proves that manifests modelled on widely used projects behave with kubectl as upstream: they apply, show no diff,
// apply again unchanged, and are deleted completely.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { eventually, type LocalCluster, onPath, startLocalCluster, smallControlPlane } from "../local-cluster.ts";

const folder = join(import.meta.dirname, "manifests");
/** What we make for other people's clusters. */
const ours = "../../../../deploy/kubernetes/store.yaml";
const projects = [...readdirSync(folder).sort(), ours];

/**
 * What kubectl patches each time it applies these files, as with upstream's server: it compares with objects that carry
 * defaults inside lists it takes as one, quantities in another spelling, or what is not kept (zero values, the status of a definition).
 * The patch changes nothing.
 */
const patchedAgain: Readonly<Record<string, readonly string[]>> = {
  "adapter.yaml": ["deployment.apps/adapter"],
  "certificates.yaml": [
    "customresourcedefinition.apiextensions.k8s.io/certificates.pki.example.org",
    "validatingwebhookconfiguration.admissionregistration.k8s.io/certificates-webhook",
  ],
  "database.yaml": [
    "limitrange/database",
    "poddisruptionbudget.policy/db",
    "resourcequota/database",
    "statefulset.apps/db",
  ],
  "deliveries.yaml": ["application.deliveries.example.org/guestbook"],
  "ingress-controller.yaml": [
    "deployment.apps/edge-controller",
    "validatingwebhookconfiguration.admissionregistration.k8s.io/edge-admission",
  ],
  "mesh.yaml": [
    "deployment.apps/gateway",
    "mutatingwebhookconfiguration.admissionregistration.k8s.io/mesh-sidecar-injector",
  ],
  "monitoring.yaml": [
    "customresourcedefinition.apiextensions.k8s.io/scrapers.watching.example.org",
    "poddisruptionbudget.policy/scraper-k8s",
  ],
  "network-plugin.yaml": [
    "customresourcedefinition.apiextensions.k8s.io/addresspools.loom.example.org",
    "daemonset.apps/loom-node",
    "deployment.apps/loom-controllers",
  ],
  "policies.yaml": ["validatingadmissionpolicy.admissionregistration.k8s.io/replicas-within-limit"],
  "storage-driver.yaml": ["persistentvolume/archive"],
  [ours]: ["poddisruptionbudget.policy/keelson-store", "statefulset.apps/keelson-store"],
};

describe.skipIf(!onPath("kubectl") || !onPath("etcdctl"))("projects (needs kubectl and etcdctl)", () => {
  let cluster: LocalCluster;

  beforeAll(async () => {
    cluster = await startLocalCluster([...smallControlPlane, "--nodes=1", "--port-base=29200"]);
    // What each namespace gets by itself is no rest of a project.
    await eventually("the cluster's own namespaces to be complete", async () => {
      const all = await keys();
      const count = (pattern: RegExp) => all.filter((key) => pattern.test(key)).length;
      const namespaces = count(/^\/registry\/namespaces\//);
      return [/\/kube-root-ca\.crt$/, /^\/registry\/serviceaccounts\/[^/]+\/default$/].every(
        (pattern) => count(pattern) === namespaces,
      );
    });
  });

  afterAll(() => cluster?.remove());

  /** What kubectl printed, one line per object. */
  const lines = (out: string): string[] => out.trim().split("\n").sort();

  /** Everything that a user could see, without what comes and goes by itself: groups of definitions stay known for a while. */
  const keys = async (): Promise<string[]> => {
    const { out } = await cluster.etcdctl("get", "/registry/", "--prefix", "--keys-only");
    const isComponent = (key: string): boolean => /^\/registry\/pods\/kube-system\/.*-node-1$/.test(key);
    return lines(out).filter(
      (key) =>
        key !== "" &&
        !isComponent(key) &&
        !/^\/registry\/(events|leases|masterleases|apiregistration\.k8s\.io\/apiservices)\//.test(key),
    );
  };

  test.each(projects)("%s", async (file) => {
    const path = join(folder, file);
    const kubectl = (...args: string[]) => cluster.kubectl(...args, "-f", path);
    const before = await keys();

    // The first time kinds and objects of them come together, kubectl does not know the kinds yet; people say it again.
    const first = await kubectl("apply");
    if (first.code !== 0) expect(first.err).toMatch(/ensure CRDs are installed first/);
    await eventually("all of it to be accepted", async () => (await kubectl("apply")).code === 0);

    expect(await kubectl("diff")).toMatchObject({ code: 0, out: "" });
    const again = await kubectl("apply");
    expect(lines(again.out).filter((line) => !line.endsWith(" unchanged"))).toEqual(
      (patchedAgain[file] ?? []).map((name) => `${name} configured`),
    );
    expect(lines(again.out).length).toBeGreaterThan(4);

    const served = await kubectl("apply", "--server-side", "--force-conflicts");
    expect(served).toMatchObject({ code: 0 });
    expect(await kubectl("diff", "--server-side", "--force-conflicts")).toMatchObject({ code: 0, out: "" });

    // What is in a namespace may be gone with it before kubectl comes to it.
    expect(await kubectl("delete", "--ignore-not-found", "--timeout=60s")).toMatchObject({ code: 0 });
    await eventually("nothing to be left", async () => {
      const left = (await keys()).filter((key) => !before.includes(key));
      if (left.length > 0) throw new Error(left.join("\n"));
      return true;
    });
  });
});
