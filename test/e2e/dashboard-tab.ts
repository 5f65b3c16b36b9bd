// One browser tab of the dashboard, driven as a user drives it, and the checks that apply to every source of data.
import assert from "node:assert/strict";
import type { Locator, Page } from "playwright-core";
import { eventually } from "./local-cluster.ts";

export type Kubectl = (words: string, input?: object) => Promise<string>;

const limitMs = 90_000;

export class Tab {
  readonly page: Page;

  constructor(page: Page) {
    this.page = page;
  }

  get dialog(): Locator {
    return this.page.getByRole("dialog");
  }

  /** Without loading the page again. */
  async visit(path: string): Promise<void> {
    await this.page.evaluate(`history.pushState(null, "", ${JSON.stringify(path)})`);
  }

  sees(text: string | RegExp): Promise<void> {
    return this.page.getByText(text).first().waitFor();
  }

  button(name: string, within: Page | Locator = this.page): Locator {
    return within.getByRole("button", { name, exact: true });
  }

  text(): Promise<string> {
    return this.page.locator("body").innerText();
  }

  /** Opens the dialog of an action on an object's page, and waits for its preview. */
  async open(path: string, action: string): Promise<void> {
    await this.visit(path);
    await this.page.getByRole("heading", { level: 1, name: path.split("/").at(-1) ?? "", exact: true }).waitFor();
    await this.button(action, this.page.locator(".page-heading")).click();
    await this.dialog.locator(".command, [role=alert]").first().waitFor();
  }

  /** Presses a button of the dialog. */
  confirm(name: string): Promise<void> {
    return this.button(name, this.dialog).click();
  }

  /** Waits for the message that follows an action, and dismisses it. */
  async outcome(): Promise<string> {
    const text = await this.page.locator(".toast > div").innerText();
    await this.button("Dismiss").click();
    return text;
  }

  /** Adds lines at the end of the editor's text. */
  async append(yaml: string): Promise<void> {
    await this.page.getByLabel("YAML editor").click();
    await this.page.keyboard.press("Control+End");
    await this.page.keyboard.insertText(yaml);
  }

  /** Waits until no view is loading, and returns the page's text. */
  async settled(): Promise<string> {
    const loading = this.page.locator('.placeholder, [aria-busy="true"]').or(this.page.getByText("Still reading"));
    await this.page.getByRole("heading", { level: 1 }).waitFor();
    await eventually(`${this.page.url()} to load`, async () => (await loading.count()) === 0, limitMs);
    return this.page.locator("main").innerText();
  }

  /** The paths of the pages in the side bar that are no lists, of two lists, and of every tab of the objects. */
  async allPaths(objects: readonly string[]): Promise<readonly string[]> {
    const linksIn = async (selector: string): Promise<string[]> => {
      const script = `[...document.querySelectorAll(${JSON.stringify(selector)})].map((link) => link.pathname)`;
      await this.page.locator(selector).first().waitFor();
      return this.page.evaluate<string[]>(script);
    };
    const paths = [...(await linksIn(".navigation > a:not(.brand)")), "/objects/pods", "/objects/nodes"];
    for (const object of objects) {
      await this.visit(object);
      await this.page.getByRole("heading", { level: 1, name: object.split("/").at(-1) ?? "", exact: true }).waitFor();
      paths.push(...(await linksIn(".tabs a")).filter((path) => !path.endsWith("/terminal")));
    }
    return paths;
  }
}

/** What no page may show, whatever its source lacks. */
const rawErrors = /could not be loaded|may be out of date|ECONN|404 page|Reload the page|No member answers|\b0 bytes/;

/**
 * Visits every page of the namespace `shop` and of its Deployment `web`. A page whose path ends with a key of `expected`
 * must show that text. Any other must show its data.
 */
export async function checkEveryPage(tab: Tab, expected: Readonly<Record<string, RegExp>>): Promise<void> {
  const refusals = /do not have permission|keeps no history|Not available here|Not found|^Not known$/m;
  const faults: string[] = [];
  const paths = await tab.allPaths(["/objects/deployments.apps/shop/web"]);
  for (const path of paths) {
    await tab.visit(`${path}?namespace=shop`);
    const [, wanted] = Object.entries(expected).find(([end]) => path.endsWith(end)) ?? [];
    let text = "";
    const isRight = async (): Promise<boolean> => {
      text = await tab.settled();
      return !rawErrors.test(text) && (wanted === undefined ? !refusals.test(text) : wanted.test(text));
    };
    await eventually(path, isRight, 20_000).catch(() => faults.push(`${path} shows: ${text.slice(0, 600)}`));
  }
  assert.deepEqual(faults, []);
  assert.deepEqual(
    Object.keys(expected).filter((end) => !paths.some((path) => path.endsWith(end))),
    [],
  );
}

export type ActionChecks = {
  /** As an administrator, in the namespace `shop`. */
  readonly kubectl: Kubectl;
  /** The message after each action. */
  readonly done: RegExp;
  readonly hasUndo: boolean;
  /** Undefined if the user may not act on nodes. */
  readonly node: string | undefined;
};

/** Runs every action on the Deployment `web`, a new ConfigMap and a node, and reads each result with kubectl. */
export async function checkEveryAction(tab: Tab, { kubectl, done, hasUndo, node }: ActionChecks): Promise<void> {
  const field = (object: string, path: string): Promise<string> => kubectl(`get ${object} -o jsonpath={${path}}`);
  const finish = async (verb: string): Promise<void> => {
    await tab.confirm(verb);
    assert.match(await tab.outcome(), done, verb);
  };
  const web = "/objects/deployments.apps/shop/web";
  const replicas = (await field("deploy/web", ".spec.replicas")) === "1" ? "2" : "1";
  await tab.open(web, "Scale");
  await tab.page.getByLabel("Replicas").fill(replicas);
  await finish("Scale");
  assert.equal(await field("deploy/web", ".spec.replicas"), replicas);
  const template = await field("deploy/web", ".spec.template");
  await tab.open(web, "Restart");
  await finish("Restart");
  assert.notEqual(await field("deploy/web", ".spec.template"), template);

  await kubectl("create configmap scratch");
  const scratch = "/objects/configmaps/shop/scratch";
  await tab.visit(`${scratch}/edit`);
  await tab.append("\ndata: {colour: red}\n");
  await tab.button("Review changes").click();
  await finish("Apply");
  await tab.sees("colour:");
  assert.equal(await field("configmap/scratch", ".data.colour"), "red");
  if (hasUndo) {
    await tab.visit(`${scratch}/versions`);
    await tab.page
      .getByRole("button", { name: /^Details of revision/ })
      .nth(1)
      .click();
    await tab.button("Restore this version").click();
    await tab.confirm("Restore");
    await tab.button("Undo", tab.page.locator(".toast")).waitFor();
    assert.equal(await field("configmap/scratch", ".data"), "");
    await tab.button("Undo", tab.page.locator(".toast")).click();
    await finish("Undo");
    assert.equal(await field("configmap/scratch", ".data.colour"), "red");
  }
  await tab.open(scratch, "Delete");
  await finish("Delete");
  assert.equal(await kubectl("get configmap scratch --ignore-not-found"), "");

  for (const verb of node === undefined ? [] : ["Cordon", "Uncordon", "Drain", "Uncordon"]) {
    if (verb === "Drain") await kubectl("rollout status deploy/web --timeout=200s");
    await tab.open(`/objects/nodes/-/${node}`, verb);
    await finish(verb);
    assert.equal(await field(`node/${node}`, ".spec.unschedulable"), verb === "Uncordon" ? "" : "true");
    if (verb === "Drain") assert.equal(await kubectl(`get pods --field-selector=spec.nodeName=${node} -o name`), "");
  }
  await kubectl("rollout status deploy/web --timeout=200s");
}

/** Opens a tab for every page, each of which stays open. */
export async function openEveryPage(first: Tab, open: (path: string) => Promise<Page>): Promise<readonly Tab[]> {
  const tabs: Tab[] = [];
  for (const path of await first.allPaths(["/objects/deployments.apps/shop/web"])) {
    const tab = new Tab(await open(`${path}?namespace=shop`));
    await tab.settled();
    tabs.push(tab);
  }
  return tabs;
}

/** Each tab says that it is not current, and gives no all-clear. */
export async function checkOutage(tabs: readonly Tab[]): Promise<void> {
  const allClears = /Nothing is wrong|all healthy|Nobody changed|No log lines|, following|^Live$/m;
  for (const tab of tabs) {
    await tab.page.getByRole("link", { name: "See the control plane" }).waitFor();
    await eventually(
      `${tab.page.url()} to give no all-clear`,
      async () => assert.doesNotMatch(await tab.text(), allClears) ?? true,
    );
  }
}

/** Each tab is current again, and those that list pods or changes show one from after the outage. */
export async function checkRecovery(tabs: readonly Tab[], kubectl: Kubectl, name: string): Promise<void> {
  await eventually("a write", () => kubectl(`run ${name} --image=keelson.local/web:1`), limitMs);
  for (const tab of tabs) {
    const isCurrent = async (): Promise<boolean> => {
      assert.doesNotMatch(
        await tab.text(),
        /state of the cluster is not known|^Not known$|^Not live$|could not be loaded/m,
      );
      return (await tab.page.locator('[data-outdated="true"]').count()) === 0;
    };
    await eventually(`${tab.page.url()} to be current`, isCurrent, limitMs);
    const showsPods = /^\/(?:|changes|timeline|objects\/pods)$/.test(new URL(tab.page.url()).pathname);
    if (showsPods && !(await tab.text()).includes("keeps no history")) await tab.sees(name);
  }
}
