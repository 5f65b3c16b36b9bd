// The dashboard's pages in Chromium: the time from a click until nothing on the page is loading.
import { launchBrowser } from "../../e2e/browser.ts";
import { Tab } from "../../e2e/dashboard-tab.ts";
import type { Operation } from "./timing.ts";

export type Pages = {
  readonly operations: () => Promise<readonly Operation[]>;
  readonly close: () => Promise<void>;
};

export async function openPages(url: string, directory: string): Promise<Pages> {
  const browser = await launchBrowser(directory);
  const tab = new Tab(await browser.open(url));
  const show = async (path: string): Promise<void> => {
    await tab.visit(`${path}?namespace=shop`);
    await tab.settled();
  };
  // A page that stays open follows the cluster, which would slow the other operations.
  const leave = (): Promise<void> => show("/objects/limitranges");
  const operations = async (): Promise<readonly Operation[]> => {
    const paths = await tab.allPaths(["/objects/deployments.apps/shop/app-0"]);
    await leave();
    return paths.map((path) => ({
      name: `page ${path.replace("/objects/deployments.apps/shop", "…")}`,
      call: () => show(path),
      after: leave,
    }));
  };
  return { operations, close: browser.close };
}
