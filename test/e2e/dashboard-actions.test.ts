// Proves in a browser that an action does what its dialog showed, can be stopped, and says truly how it has ended.
import { setTimeout as sleep } from "node:timers/promises";
import { describe, expect, test } from "vitest";
import { accessibilityViolations, chromiumPath, screenshot } from "./browser.ts";
import { definition, deployment, useDashboardCluster } from "./dashboard-cluster.ts";
import { checkEveryAction, Tab } from "./dashboard-tab.ts";
import { smallControlPlane } from "./local-cluster.ts";

const pod = (name: string, spec: object = {}, annotations: object = {}) => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name, labels: { app: name }, annotations },
  spec: { nodeName: "node-1", containers: [{ name: "app", image: "web:1" }], ...spec },
});

describe.skipIf(chromiumPath() === undefined)("the dashboard's actions (needs chromium)", { timeout: 240_000 }, () => {
  const world = useDashboardCluster([...smallControlPlane, "--nodes=2"]);
  const { kubectl, apply } = world;
  const field = (object: string, path: string) => kubectl(`get ${object} -o jsonpath={${path}}`);
  const revisionOf = (object: string) => field(object, ".metadata.resourceVersion");
  const setKey = (object: string, value: string) =>
    kubectl(`patch ${object} --type=merge -p {"data":{"key":"${value}"}}`);
  const node = "/objects/nodes/-/node-1";
  const anyway = () => world.tab.page.getByLabel("Do it anyway");
  const verdict = () => world.tab.page.getByRole("region", { name: "Consequences" }).locator("> p:not([role=status])");
  const openUndo = async (revision: string): Promise<void> => {
    await world.tab.visit(`/changes/${revision}`);
    await world.tab.button("Undo").click();
    await world.tab.dialog.locator(".command").waitFor();
  };

  test("every action works", () =>
    checkEveryAction(world.tab, { kubectl, done: /^Done, as revision \d+\.$/, hasUndo: true, node: "node-1" }));

  test("a drain that waits for a budget stops at Cancel, and says how far it got", async () => {
    const { tab } = world;
    await apply(pod("guarded"));
    await kubectl("create pdb guarded --selector=app=guarded --min-available=1");
    await kubectl("wait pod/guarded --for=condition=Ready --timeout=60s");
    await tab.open(node, "Drain");
    await anyway().check();
    await tab.confirm("Drain");
    await tab.sees(/pod\/guarded in shop: .*disruption budget/);
    await screenshot(tab.page, "drain-waiting");
    expect(await accessibilityViolations(tab.page)).toEqual([]);
    await tab.confirm("Cancel");
    expect(await tab.outcome()).toMatch(/^Stopped\. 1 of 2 steps took effect\.\s+pod\/guarded/);
    await kubectl("uncordon node-1");
    await kubectl("delete pdb guarded");
    // Long enough for two more attempts, if it went on.
    await sleep(5_000);
    expect(await field("pod/guarded", ".metadata.deletionTimestamp")).toBe("");
  });

  test("consent to one lost pod does not cover a second, and a drain is done when its pods are gone", async () => {
    const { tab } = world;
    await tab.open(node, "Drain");
    await anyway().check();
    await apply(pod("slow", { terminationGracePeriodSeconds: 8 }, { "hollow.keelson.dev/all": "ignore-term" }));
    await tab.sees("pod/slow in shop has no controller");
    await tab.sees("The cluster has changed, and this preview with it");
    expect([await anyway().isChecked(), await tab.button("Drain", tab.dialog).isEnabled()]).toEqual([false, false]);
    await kubectl("wait pod/slow --for=condition=Ready --timeout=60s");
    await verdict().waitFor();
    await screenshot(tab.page, "drain-changed");
    // At 1280 × 800, what enables the button is in view without scrolling.
    const { y = Infinity } = (await anyway().boundingBox()) ?? {};
    expect(y).toBeLessThan(720);
    await anyway().check();
    await tab.confirm("Drain");
    await tab.sees("pod/slow in shop is being deleted");
    expect(await tab.outcome()).toMatch(/^Done/);
    expect(await kubectl("get pods --field-selector=spec.nodeName=node-1 -o name")).toBe("");
    await kubectl("uncordon node-1");
  });

  test("an undo follows a conflict that arrives, and asks again for a second", async () => {
    const { tab } = world;
    await kubectl("create configmap undone --from-literal=key=first");
    await setKey("configmap/undone", "wrong");
    await openUndo(await revisionOf("configmap/undone"));
    await setKey("configmap/undone", "second");
    await anyway().check();
    await setKey("configmap/undone", "third");
    await tab.sees(/-\s+key: third/);
    expect(await anyway().isChecked()).toBe(false);
    await anyway().check();
    await tab.confirm("Undo");
    expect(await tab.outcome()).toMatch(/^Done/);
    expect(await field("configmap/undone", ".data.key")).toBe("first");
  });

  test("an edit through stringData meets another client's change of that key", async () => {
    const { tab } = world;
    await kubectl("create secret generic login --from-literal=key=first");
    await tab.visit("/objects/secrets/shop/login/edit");
    await tab.append("\nstringData: {key: mine}\n");
    await setKey("secret/login", btoa("theirs"));
    await tab.button("Review changes").click();
    await tab.sees("data.key has changed since you opened the editor");
    expect(await tab.button("Apply", tab.dialog).isEnabled()).toBe(false);
    await tab.confirm("Cancel");
    await tab.button("Discard changes").click();
  });

  test("Restore and Delete show a fresh preview after another client's write", async () => {
    const { tab } = world;
    await kubectl("create configmap raced --from-literal=key=first");
    await setKey("configmap/raced", "second");
    await tab.visit("/objects/configmaps/shop/raced/versions");
    await tab.page
      .getByRole("button", { name: /^Details of revision/ })
      .nth(1)
      .click();
    await tab.button("Restore this version").click();
    await tab.sees(/-\s+key: second/);
    await kubectl("label configmap/raced team=checkout");
    await tab.dialog.getByText(/-\s+team: checkout/).waitFor();
    await tab.confirm("Cancel");

    // The browser is kept from seeing the new preview, so that it confirms the old one.
    const blind = await world.browser.open("about:blank");
    const state = { isBlind: false };
    await blind.routeWebSocket(/stream/, (socket) => {
      const server = socket.connectToServer();
      server.onMessage(
        (message) => (state.isBlind && String(message).includes('"dependents"')) || socket.send(message),
      );
    });
    await blind.goto(world.cluster.report.dashboard ?? "");
    const late = new Tab(blind);
    await late.open("/objects/configmaps/shop/raced", "Delete");
    state.isBlind = true;
    await kubectl("delete configmap raced");
    await kubectl("create configmap raced --from-literal=key=new");
    await late.confirm("Delete");
    await late.sees("The cluster has changed, so this was not carried out as shown. Nothing was changed.");
    expect(await field("configmap/raced", ".data.key")).toBe("new");
    await blind.close();
  });

  test("Scale opens at the size of a custom resource, and has no preview for an empty field", async () => {
    const { tab } = world;
    await apply(
      definition({ subresources: { scale: { specReplicasPath: ".spec.size", statusReplicasPath: ".status.size" } } }),
    );
    await kubectl("wait crd/widgets.example.com --for=condition=Established");
    await apply({ apiVersion: "example.com/v1", kind: "Widget", metadata: { name: "blue" }, spec: { size: 3 } });
    await tab.open("/objects/widgets.example.com/shop/blue", "Scale");
    const replicas = tab.page.getByLabel("Replicas");
    expect(await replicas.inputValue()).toBe("3");
    await tab.sees("There is nothing to change");
    await replicas.fill("");
    await tab.dialog.locator(".command").waitFor({ state: "detached" });
    expect(await tab.button("Scale", tab.dialog).isEnabled()).toBe(false);
    await replicas.fill("0");
    await tab.confirm("Scale");
    expect(await tab.outcome()).toMatch(/^Done/);
    expect(await field("widget/blue", ".spec")).toBe('{"size":0}');
  });

  test("a paused Deployment is not restarted, and the deletion of a claim in use waits", async () => {
    const { tab } = world;
    const resources = { requests: { storage: "1Mi" } };
    await apply(
      deployment("paused", { paused: true, replicas: 0 }),
      {
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata: { name: "data" },
        spec: { accessModes: ["ReadWriteOnce"], resources },
      },
      pod("user", { volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }] }),
    );
    await tab.open("/objects/deployments.apps/shop/paused", "Restart");
    await tab.sees("A paused Deployment cannot be restarted");
    await tab.confirm("Cancel");
    await tab.open("/objects/persistentvolumeclaims/shop/data", "Delete");
    await tab.confirm("Delete");
    await tab.sees("is being deleted, and stays until no pod uses it");
    await kubectl("delete pod user");
    expect(await tab.outcome()).toMatch(/^Done/);
  });

  test("after two wrong images, Undo on the overview returns to the one that worked", async () => {
    const { tab } = world;
    for (const tag of ["one", "two"]) {
      await kubectl(`set image deploy/web app=nonexistent:${tag}`);
      await tab.visit("/?namespace=shop");
      await tab.page.locator(".problem .cause", { hasText: `to nonexistent:${tag}` }).waitFor();
    }
    await tab.button("Undo", tab.page.locator(".problem .cause", { hasText: "to nonexistent:two" })).click();
    await tab.sees(/\+\s+image: web:1/);
    await tab.confirm("Restore");
    expect(await tab.outcome()).toMatch(/^Done/);
    expect(await field("deploy/web", "..image")).toBe("web:1");
  });

  test("an undo follows the end of a namespace's deletion, and the undo of that restore is no harmless one", async () => {
    const { tab } = world;
    await kubectl("create namespace depot");
    const held = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "held", finalizers: ["example.com/hold"] } };
    await kubectl("-n depot apply -f -", {
      apiVersion: "v1",
      kind: "List",
      items: [deployment("a"), deployment("b"), held],
    });
    await kubectl("delete namespace depot --wait=false");
    await tab.visit("/changes?namespace=depot");
    await tab.page
      .getByRole("button", { name: /^Details of revision/ })
      .first()
      .click();
    await tab.button("Undo").click();
    await tab.dialog
      .getByText(/being deleted/)
      .first()
      .waitFor();
    await kubectl('-n depot patch configmap/held --type=merge -p {"metadata":{"finalizers":null}}');
    await tab.dialog
      .getByRole("listitem")
      .filter({ hasText: /create\s+namespace\/depot/ })
      .waitFor();
    await tab.confirm("Undo");
    await tab.button("Undo", tab.page.locator(".toast")).click();
    expect(await verdict().innerText()).toMatch(/^Lasting outage: .*is running/);
    await tab.confirm("Cancel");
  });

  test("a command of 1,051 writes is one entry, and its undo stops at Cancel", async () => {
    const { tab } = world;
    const items = Array.from({ length: 1_051 }, (_, index) => ({
      ...{ apiVersion: "v1", kind: "ConfigMap" },
      metadata: { name: `bulk-${index}`, labels: { bulk: "yes" } },
    }));
    await kubectl("create configmap earlier");
    await kubectl("create --validate=false -f -", { apiVersion: "v1", kind: "List", items });
    await tab.visit("/changes?namespace=shop");
    const entries = tab.page.getByRole("list", { name: "Changes" }).locator("> li");
    await entries.first().getByText("1,051 changes", { exact: true }).waitFor();
    expect(await entries.nth(1).innerText()).toContain("earlier");
    await entries.first().getByRole("button").click();
    expect((await tab.button("Undo").boundingBox())?.y).toBeLessThan(400);
    await screenshot(tab.page, "large-command");
    await tab.button("Undo").click();
    await tab.confirm("Undo");
    await tab.sees(/^[1-9]\d* of 1051 done/);
    await tab.confirm("Cancel");
    const [, completed] = /^Stopped\. (\d+) of 1051 steps took effect/.exec(await tab.outcome()) ?? [];
    await sleep(1_000);
    const left = (await kubectl("get configmaps -l bulk -o name")).split("\n").length;
    expect([left, left > 1]).toEqual([1_051 - Number(completed), true]);
  });

  test("a draft outlasts another tab and a reload", async () => {
    const { tab } = world;
    await tab.visit("/objects/configmaps/shop/earlier/edit");
    await tab.append("\ndata: {draft: unsaved}\n");
    await tab.page.getByRole("link", { name: "Summary" }).click();
    await tab.page.reload();
    await tab.page.getByRole("link", { name: "Continue editing" }).click();
    await tab.button("Review changes").click();
    await tab.confirm("Apply");
    expect(await tab.outcome()).toMatch(/^Done/);
    expect(await field("configmap/earlier", ".data.draft")).toBe("unsaved");
    expect(await tab.settled()).not.toContain("not applied");
  });
});
