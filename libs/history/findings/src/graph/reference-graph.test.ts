// Proves that the graph finds the users of an object in any kind and namespace, and takes no namesake for one.
import { expect, test } from "vitest";
import { type Case, inputOf } from "../../testing/cases.ts";
import { app, crd, custom, object, ownedBy, warning } from "../../testing/objects.ts";
import { displayName } from "../cluster/object-ref.ts";
import { ReferenceGraph } from "./reference-graph.ts";

const secret = object("Secret", "site-tls");
const mounting = { spec: { volumes: [{ name: "tls", secret: { secretName: "site-tls" } }] } };
const withArgument = (path: string, argument: string) => app(path, { container: { args: [argument] } });
const widget = "widgets.example.com/w";

const cases: readonly Case[] = [
  ["a volume", [app("web", mounting)], "deployment/web uses"],
  ["a pod of an earlier revision", [app("web").slice(0, 2), app("web", mounting)], "deployment/web uses"],
  [
    "a field that ends in Name",
    [custom("Widget", "w", { spec: { tlsSecretName: "site-tls" } })],
    `${widget} refers-to?`,
  ],
  [
    "a reference across namespaces",
    [custom("Widget", "edge/w", { spec: { from: [{ kind: "Secret", namespace: "shop", name: "site-tls" }] } })],
    `${widget} refers-to?`,
  ],
  [
    "a field of no known shape",
    [custom("Widget", "w", { spec: { values: { existing: "site-tls" } } })],
    `${widget} mentions?`,
  ],
  ["a dependent", [custom("Widget", "w", { metadata: ownedBy(secret) })], `${widget} is-owned-by?`],
  ["an Event", [custom("Widget", "w"), warning("Widget/w", "Sync", 'cannot read "site-tls"')], `${widget} mentions?`],
  [
    "an argument in another namespace",
    [withArgument("edge/proxy", "--cert=shop/site-tls")],
    "deployment/proxy mentions?",
  ],
  [
    "a file in a ConfigMap",
    [object("ConfigMap", "c", { data: { name: "a: 1\nb: site-tls\n" } })],
    "configmap/c mentions?",
  ],
  ["a longer name", [withArgument("web", "--cert=site-tls-old")]],
  [
    "another namespace's own Secret",
    [withArgument("edge/proxy", "--cert=site-tls"), object("Secret", "edge/site-tls")],
  ],
  ["an application of the same name", [app("site-tls")]],
  ["the value of another Secret", [object("Secret", "other", { data: { a: "site-tls" } })]],
];

test.for(cases)("the users of a Secret, with %s", ([, parts, ...expected]) => {
  const { uses, unread } = new ReferenceGraph(inputOf([secret, crd("Widget"), ...parts])).usersOf(secret.ref);
  expect(uses.map(({ from, why, isCertain }) => `${displayName(from)} ${why}${isCertain ? "" : "?"}`)).toEqual(
    expected,
  );
  expect(unread).toEqual([]);
});

test("a DNS name is a use, also of a Service that is gone", () => {
  const alias = object("Service", "edge/alias", { spec: { externalName: "db.shop.svc.cluster.local" } });
  const { uses } = new ReferenceGraph(inputOf([alias])).usersOf(object("Service", "db").ref);
  expect(uses).toMatchObject([{ from: alias.ref, path: "spec.externalName" }]);
});

test("an object depends on others of its kind", () => {
  const user = custom("Widget", "w", { spec: { dependsOn: [{ name: "base" }] } });
  const uses = new ReferenceGraph(inputOf([crd("Widget"), user])).usesOf(user);
  expect(uses).toMatchObject([{ to: custom("Widget", "base").ref, path: "spec.dependsOn" }]);
});

test("what could not be read may hide a user", () => {
  const unreadable = [{ read: object("Deployment", "edge/").ref, reason: "forbidden" }];
  const { unread } = new ReferenceGraph({ ...inputOf([secret]), unreadable }).usersOf(secret.ref);
  expect(unread.map(({ text }) => text)).toEqual(["deployments.apps in edge could not be read: forbidden"]);
});
