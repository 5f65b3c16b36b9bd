// Proves in a browser that the dashboard's views agree with kubectl, and say so when they cannot know.
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { accessibilityViolations, chromiumPath, screenshot } from "./browser.ts";
import { definition, disabled, useDashboardCluster } from "./dashboard-cluster.ts";
import { checkEveryAction, checkEveryPage, checkOutage, checkRecovery, openEveryPage, Tab } from "./dashboard-tab.ts";
import { keelson, smallControlPlane, startLocalCluster } from "./local-cluster.ts";

const flags = [...smallControlPlane.filter((flag) => !flag.startsWith("--store-members")), "--nodes=1"];
const sharedUrl = "http://localhost:21592";
const account = "a-colleague-whose-name-is-rather-long-for-a-top-bar";

/** The words that the browser has split between two lines, although they have nothing but letters. */
const brokenWords = `(() => {
  const walker = document.createTreeWalker(document.querySelector("dialog[open]") ?? document.body, NodeFilter.SHOW_TEXT);
  const broken = [];
  while (walker.nextNode())
    for (const { 0: word, index } of walker.currentNode.data.matchAll(/(?<!\\S)[A-Za-z]{2,24}(?![^\\s,.:])/g)) {
      const range = new Range();
      range.setStart(walker.currentNode, index);
      range.setEnd(walker.currentNode, index + word.length);
      if (new Set([...range.getClientRects()].map(({ top }) => top)).size > 1) broken.push(word);
    }
  return broken;
})()`;

describe.skipIf(chromiumPath() === undefined)("the dashboard's views (needs chromium)", { timeout: 400_000 }, () => {
  const world = useDashboardCluster(flags);
  const { kubectl, apply } = world;
  const manage = async (...words: readonly string[]): Promise<void> => {
    const { code, err } = await keelson(...words, "--data-dir", world.cluster.dataDir);
    expect(code, err).toBe(0);
  };

  test("every page works", () => checkEveryPage(world.tab, { "/": /Nothing is wrong/, "/changes": /deployment\/web/ }));

  test("a list's filter selects what kubectl selects", async () => {
    const { tab } = world;
    const items = Array.from({ length: 12 }, (_, index) => {
      const labels = { app: ["web", "webhook", "api"][index % 3], ...(index % 2 === 0 && { tier: "front" }) };
      return { apiVersion: "v1", kind: "ConfigMap", metadata: { name: `item-${index}`, labels } };
    });
    await apply(...items);
    await tab.visit("/objects/configmaps?namespace=shop");
    for (const selector of ["app=web", "app!=web", "app=api,tier=front", "!tier", "app in (web, api)"]) {
      const { out } = await world.cluster.kubectl("-n", "shop", "get", "configmaps", "-l", selector, "-o", "name");
      await tab.page.getByLabel("Filter").fill(selector);
      const shown = () => tab.page.locator(".name-cell a").allInnerTexts();
      const selected = out.trim().replaceAll("configmap/", "").split("\n");
      await expect.poll(shown, { timeout: 30_000 }).toEqual(selected);
    }
  });

  test("columns show booleans, go on counting time, and sort by value", async () => {
    const { tab } = world;
    const columns = Object.entries({ Enabled: "boolean", Checked: "date", Size: "string" });
    const additionalPrinterColumns = columns.map(([name, type]) => ({ name, type, jsonPath: `.spec.${name}` }));
    await apply(definition({ additionalPrinterColumns }));
    await kubectl("wait crd/widgets.example.com --for=condition=Established");
    const widget = (Size: string, index: number) => ({
      ...{ apiVersion: "example.com/v1", kind: "Widget", metadata: { name: `w${index}` } },
      spec: { Size, Enabled: index === 0, Checked: new Date().toISOString() },
    });
    await apply(...["10Gi", "900Mi", "2Gi"].map(widget));
    await tab.visit("/objects/widgets.example.com?namespace=shop&sort=Size");
    await tab.sees("900Mi");
    const column = (index: number) =>
      tab.page.locator(`[role=rowgroup] [role=cell]:nth-child(${index})`).allInnerTexts();
    expect([await column(2), await column(4)]).toEqual([
      ["false", "false", "true"],
      ["900Mi", "2Gi", "10Gi"],
    ]);
    const first = await column(3);
    await expect.poll(() => column(3), { timeout: 30_000 }).not.toEqual(first);
  });

  test("a change's mark opens the change, and the palette has exact names first", async () => {
    const { tab } = world;
    await kubectl("scale deploy/web --replicas=3");
    await kubectl("create configmap banner");
    await tab.visit("/timeline?namespace=shop");
    await tab.page.locator('.lane-track .mark-change[title*="scaled it from 2 to 3"]').click();
    await tab.sees(/\+\s+replicas: 3/);
    for (const [name, path] of [
      ["banner", "/objects/configmaps/shop/banner"],
      ["web", "/objects/deployments.apps/shop/web"],
    ] as const) {
      await tab.page.keyboard.press("Control+k");
      await tab.page.keyboard.type(name);
      await tab.sees("Exact matches");
      await screenshot(tab.page, "palette-exact");
      await tab.page.keyboard.press("Enter");
      await expect.poll(() => new URL(tab.page.url()).pathname).toBe(path);
    }
  });

  test("an export says what is not in the file", async () => {
    await kubectl("create secret generic login --from-literal=key=value");
    const file = join(world.home, "shop.jsonl.gz");
    await manage("export", "-n", "shop", "-o", file);
    const tab = await world.openDashboard("--file", file);
    await checkEveryPage(tab, {
      "/logs": /Logs are not in this file/,
      "/incidents": /Incidents are not in this file/,
      "/charts": /Metrics are not in this file/,
      "/control-plane": /not in this file/,
      "/objects/nodes": /holds only the namespace shop/,
    });
    await tab.visit("/objects/secrets/shop/login");
    await tab.page.getByRole("cell", { name: "not in this file" }).waitFor();
    expect(await tab.page.locator(".page-heading button").count()).toBe(0);
    await tab.visit("/changes?namespace=default");
    await tab.sees("holds only the namespace shop");
    await tab.page.close();
  });

  test("a user of one namespace starts there, is told of no access elsewhere, and signs out of every tab", async () => {
    await kubectl(`-n default create serviceaccount ${account}`);
    await kubectl(`create rolebinding colleague --clusterrole=edit --serviceaccount=default:${account}`);
    const { server } = world.cluster.report;
    const authority = `--certificate-authority=${world.cluster.dataDir}/pki/cluster-ca.crt`;
    const tab = await world.openDashboard("--port=21592", `--public-url=${sharedUrl}`, `--server=${server}`, authority);
    await tab.page.getByLabel("Bearer token").fill(await kubectl(`-n default create token ${account}`));
    await tab.button("Sign in").click();
    expect(await tab.page.getByLabel("Namespace").inputValue()).toBe("shop");
    for (const path of ["/changes", "/timeline"]) {
      await tab.visit(`${path}?namespace=kube-system`);
      await tab.page.getByRole("heading", { name: path.slice(1) }).waitFor();
      await tab.sees("You have no access to the namespace kube-system");
    }
    const forbidden = /do not have permission/;
    await checkEveryPage(tab, { "/control-plane": forbidden, "/incidents": forbidden, "/objects/nodes": forbidden });
    await checkEveryAction(tab, { kubectl, done: /^Done, as revision/, hasUndo: true, node: undefined });

    for (const width of [1024, 860, 390]) {
      await tab.page.setViewportSize({ width, height: 780 });
      const { x = Infinity, width: own = 0 } = (await tab.button("Sign out").boundingBox()) ?? {};
      expect(x + own, `Sign out at ${width} px`).toBeLessThanOrEqual(width);
      await screenshot(tab.page, `shared-${width}`);
    }
    const opened = tab.page.waitForEvent("popup");
    await tab.page.evaluate(`void window.open("/objects/pods")`);
    const other = new Tab(await opened);
    await other.sees(account);
    await tab.button("Sign out").click();
    await other.page.getByLabel("Bearer token").waitFor();
    await other.page.reload();
    await other.page.getByLabel("Bearer token").waitFor();
    await tab.page.close();
  });

  test("no word breaks on a phone", async () => {
    const viewport = { width: 390, height: 780 };
    const phone = new Tab(await world.browser.open(world.cluster.report.dashboard ?? "", { viewport }));
    await kubectl("run broken --image=nonexistent:1");
    await phone.page.locator(".problem").waitFor();
    const pod = await kubectl("get pods -l app=web -o jsonpath={.items[0].metadata.name}");
    const objects = ["/objects/deployments.apps/shop/web", `/objects/pods/shop/${pod}`, "/objects/nodes/-/node-1"];
    for (const path of [...(await phone.allPaths(objects.slice(0, 1))), ...objects.slice(1)]) {
      await phone.visit(`${path}?namespace=shop`);
      await phone.settled();
      await screenshot(phone.page, `phone${path.replaceAll(/\W+/g, "-").slice(0, 44)}`);
      expect.soft(await phone.page.evaluate(brokenWords), path).toEqual([]);
    }
    await phone.open("/objects/namespaces/-/shop", "Delete");
    await screenshot(phone.page, "phone-delete");
    expect((await phone.page.getByLabel("to confirm").boundingBox())?.y).toBeLessThan(viewport.height - 40);
    await kubectl("delete pod broken");
    await phone.page.close();
  });

  test("every page that is left open says that it does not know, and recovers", async () => {
    const { dataDir } = world.cluster;
    // This dashboard outlasts the cluster, unlike the cluster's own.
    const first = await world.openDashboard("--data-dir", dataDir);
    await first.settled();
    const address = await first.page.evaluate<string>(`"#key=" + JSON.parse(localStorage.tokens).token`);
    const origin = new URL(first.page.url()).origin;
    const tabs = await openEveryPage(first, (path) => world.browser.open(origin + path + address));
    const [overview = first] = tabs;
    await overview.sees("Nothing is wrong");
    const members = (await world.cluster.status()).processes.filter(({ kind }) => kind === "store").slice(1);

    for (const { name } of members) await manage("stop", name);
    await checkOutage(tabs);
    await screenshot(overview.page, "no-quorum");
    expect(await accessibilityViolations(overview.page)).toEqual([]);
    await first.page.reload();
    await first.page.getByRole("link", { name: "See the control plane" }).click();
    await first.sees("No quorum: 1 of 3 members answer");
    await first.page.getByRole("heading", { name: /^The store has no quorum/ }).waitFor();
    await screenshot(first.page, "no-quorum-control-plane");
    for (const { name } of members) await manage("start", name);
    await checkRecovery(tabs, kubectl, "after-quorum");
    await first.visit("/incidents");
    const ended = first.page.getByRole("listitem").filter({ hasNotText: "ongoing" });
    await ended.getByRole("heading", { name: /^The store has no quorum/ }).waitFor();
    await screenshot(first.page, "incidents");
    expect(await accessibilityViolations(first.page)).toEqual([]);

    await world.tab.visit("/objects/pods");
    await world.cluster.down();
    await checkOutage(tabs);
    world.cluster = await startLocalCluster([...flags, disabled], dataDir);
    await checkRecovery([...tabs, world.tab], kubectl, "after-restart");
    await overview.sees("Nothing is wrong");
  });
});
