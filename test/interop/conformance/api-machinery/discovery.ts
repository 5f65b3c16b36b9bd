// Discovery: the server version, API groups, and the aggregated discovery documents.
import assert from "node:assert/strict";
import { defineKind, version } from "../framework/custom-kinds.ts";
import type { TestBody, Tests } from "../framework/suite.ts";
import type { TestContext } from "../framework/test-context.ts";

/** A resource that each version of a group must have. */
const builtIn = {
  v1: "namespaces",
  "admissionregistration.k8s.io/v1": "validatingwebhookconfigurations",
  "apiextensions.k8s.io/v1": "customresourcedefinitions",
  "apiregistration.k8s.io/v1": "apiservices",
  "apps/v1": "deployments",
  "authentication.k8s.io/v1": "tokenreviews",
  "authorization.k8s.io/v1": "selfsubjectaccessreviews",
  "autoscaling/v1": "horizontalpodautoscalers",
  "autoscaling/v2": "horizontalpodautoscalers",
  "batch/v1": "jobs",
  "certificates.k8s.io/v1": "certificatesigningrequests",
  "coordination.k8s.io/v1": "leases",
  "discovery.k8s.io/v1": "endpointslices",
  "events.k8s.io/v1": "events",
  "networking.k8s.io/v1": "ingresses",
  "node.k8s.io/v1": "runtimeclasses",
  "policy/v1": "poddisruptionbudgets",
  "scheduling.k8s.io/v1": "priorityclasses",
  "storage.k8s.io/v1": "csinodes",
};

type Group = {
  readonly name: string;
  readonly versions: readonly { readonly groupVersion: string }[];
  readonly preferredVersion: { readonly groupVersion: string };
};

type Aggregated = {
  readonly kind: string;
  readonly items: readonly {
    readonly metadata: { readonly name?: string };
    readonly versions: readonly { readonly version: string; readonly resources: readonly { resource: string }[] }[];
  }[];
};

const aggregated = (version: string): string =>
  `application/json;g=apidiscovery.k8s.io;v=${version};as=APIGroupDiscoveryList`;
/** The Accept header of client libraries: the newest format, then fallbacks. */
const clientAccept = [aggregated("v2"), aggregated("v2beta1"), "application/json"].join(",");

/** Resources by group and version, as one document of `/api` and one of `/apis` have them. */
async function readAll(context: TestContext, accept: string): Promise<ReadonlyMap<string, readonly string[]>> {
  const found = new Map<string, readonly string[]>();
  for (const path of ["/api", "/apis"]) {
    const { kind, items } = await context.api.call<Aggregated>("GET", path, undefined, { accept });
    assert.equal(kind, "APIGroupDiscoveryList");
    for (const { metadata, versions } of items) {
      const group = metadata.name === undefined || metadata.name === "" ? "" : `${metadata.name}/`;
      assert.equal(group === "", path === "/api");
      for (const { version: name, resources } of versions) {
        const names = resources.map(({ resource }) => resource);
        found.set(`${group}${name}`, names);
      }
    }
  }
  return found;
}

function hasBuiltIn(accept: string): TestBody {
  return async (context) => {
    const found = await readAll(context, accept);
    for (const [place, resource] of Object.entries(builtIn))
      assert.ok(found.get(place)?.includes(resource), `${place} has no ${resource}`);
  };
}

function hasCustom(accept: string): TestBody {
  return async (context) => {
    const { group, plural } = await defineKind(context, [version("v1", true)]);
    await context.eventually("the new kind to be in the document", async () =>
      (await readAll(context, accept)).get(`${group}/v1`)?.includes(plural),
    );
  };
}

export const tests: Tests = {
  "AggregatedDiscovery should support raw aggregated discovery endpoint Accept headers": hasBuiltIn(aggregated("v2")),
  "AggregatedDiscovery should support raw aggregated discovery request for CRDs": hasCustom(aggregated("v2")),
  "AggregatedDiscovery should support aggregated discovery interface": hasBuiltIn(clientAccept),
  "AggregatedDiscovery should support aggregated discovery interface for CRDs": hasCustom(clientAccept),

  "Discovery should validate PreferredVersion for each APIGroup": async (context) => {
    const { groups } = await context.read<{ readonly groups: readonly Group[] }>("/apis/");
    assert.ok(groups.length > 0);
    for (const { name } of groups) {
      // Groups of other tests may go meanwhile.
      if (name.endsWith(".example.com")) continue;
      const { versions, preferredVersion } = await context.read<Group>(`/apis/${name}/`);
      const served = versions.map(({ groupVersion }) => groupVersion);
      assert.ok(served.includes(preferredVersion.groupVersion), `${name} prefers ${preferredVersion.groupVersion}`);
    }
  },

  "Discovery should locate the groupVersion and a resource within each APIGroup": async (context) => {
    for (const [version, resource] of Object.entries(builtIn)) {
      type Resources = { readonly groupVersion: string; readonly resources: readonly { readonly name: string }[] };
      const path = version.includes("/") ? `/apis/${version}` : `/api/${version}`;
      const { groupVersion, resources } = await context.read<Resources>(path);
      assert.equal(groupVersion, version);
      assert.ok(
        resources.some(({ name }) => name === resource),
        `${path} has no ${resource}`,
      );
    }
  },

  "server version should find the server version": async (context) => {
    const { major, minor } = await context.read<{ readonly major: string; readonly minor: string }>("/version");
    assert.match(major, /^[1-9]$/);
    assert.match(minor, /^[0-9]+$/);
  },
};
