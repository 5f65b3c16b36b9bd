// Cases for the rules about whole applications. Each needs a cluster of its own, in which nothing else depends on the application.
import * as app from "./applications.ts";
import * as make from "./manifests.ts";
import { gitOpsBase, helmRelease } from "./gitops.ts";
import type { RuleCase } from "./rule-cases.ts";

const node = make.node("a", "east");
const server = make.deployment("server", 1, make.readingKey("generated", "key"));
const proxyHome = make.manifest("v1 Namespace", "proxy");
const operated = [...app.operatorOf("Cache"), app.instanceOf("Cache")];
const tokens = { apiGroups: [""], resources: ["serviceaccounts/token"], verbs: ["create"] };
const [eventsRole, eventsBinding] = make.clusterRights("cache", "cache", { ...tokens, resources: ["events"] });
const eventRights = [
  make.patched(eventsRole, { metadata: { name: "events" } }),
  make.patched(eventsBinding, { metadata: { name: "events" }, roleRef: { name: "events" } }),
];

/** The cases. Their rules are separated by spaces. */
export const applicationCases: readonly RuleCase[] = [
  [
    "an install with a hook, an operator and an ingress controller",
    "harmless",
    "made-by-hook installed-with-operator service-awaits-operator first-default-class-created",
    {
      hooks: app.asHooks(app.secretMaker("--secret=generated")),
      apply: [
        server,
        ...app.homeOf("Cache"),
        ...operated,
        ...make.within("cache", make.service("main")),
        proxyHome,
        ...app.proxy(),
      ],
    },
    [node],
  ],
  [
    "an install whose Job may make a Secret",
    "unknown",
    "object-may-be-generated",
    { apply: [...app.secretMaker(), server] },
    [node],
  ],
  [
    "the removal of an operator and an ingress controller",
    "harmless",
    "removed-with-operator idle-proxy-deleted",
    { delete: [...operated, ...app.proxy()] },
    [node, ...app.homeOf("Cache"), ...operated, proxyHome, ...app.proxy()],
  ],
  [
    "HelmReleases whose charts are rendered",
    "harmless",
    "chart-installed chart-rendered",
    { apply: [helmRelease("new", []), helmRelease("old", [make.deployment("web", 1)])] },
    [node, ...gitOpsBase, helmRelease("old", [])],
  ],
  [
    "HelmReleases with values in a Secret",
    "unknown",
    "custom-resource-created",
    { apply: ["new", "old"].map((name) => helmRelease(name, [], { valuesFrom: [{ kind: "Secret", name }] })) },
    [node, ...gitOpsBase, helmRelease("old", [])],
  ],
  [
    "another version of a chart",
    "harmless",
    "setting-of-new-version policy-of-new-version rights-outgrown binding-outgrown",
    {
      isVersionOnly: true,
      apply: [
        ...app.operatorOf("Cache", { image: "app:1.1", container: { env: [{ name: "MODE", value: "new" }] } }),
        app.cachePolicy({ ingress: Object.values(app.cacheRules) }),
      ],
      delete: eventRights,
    },
    [
      node,
      ...app.homeOf("Cache"),
      ...app.operatorOf("Cache", {}, tokens),
      ...eventRights,
      make.manifest("v1 Namespace", "pair"),
      ...app.pair(),
    ],
  ],
];
