// The checks of the dashboard's logs and terminal, which need real containers. They run on Keelson and on upstream.
import assert from "node:assert/strict";
import { screenshot } from "./browser.ts";
import type { Kubectl, Tab } from "./dashboard-tab.ts";
import { eventually } from "./local-cluster.ts";

const path = "/objects/pods/shop/pair";
const idle = "trap exit TERM; while :; do sleep 1 & wait; done";

/** A pod whose second container is the default. Its first has 1,200 lines, and then one in colour. */
export async function createPair(kubectl: Kubectl, image: string): Promise<void> {
  const container = (name: string, script: string) => ({
    name,
    image,
    command: ["sh", "-c", `${script}; ${idle}`],
    env: [{ name: "OWN_NAME", value: name }],
  });
  const lines = String.raw`seq 1200 | sed 's/.*/line &./'; printf '\033[31mERROR:\033[0m db is gone\n'`;
  await kubectl("apply -f -", {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "pair", annotations: { "kubectl.kubernetes.io/default-container": "main" } },
    spec: { containers: [container("proxy", lines), container("main", "sleep 1; echo hello from main")] },
  });
  await kubectl("wait pod/pair --for=condition=Ready --timeout=200s");
}

export async function checkLogs(tab: Tab, kubectl: Kubectl): Promise<void> {
  await tab.visit(`${path}/logs`);
  await tab.page.locator(".log-line", { hasText: /main\s*hello from main/ }).waitFor();
  await tab.page.locator(".log-line", { hasText: /proxy\s*ERROR: db is gone/ }).waitFor();
  // Lines that arrived while the page was open are all shown. A fresh page has only the last thousand.
  await tab.page.reload();
  await tab.page.locator(".log-line", { hasText: /main\s*hello from main/ }).waitFor();
  await screenshot(tab.page, "logs-of-two");
  await kubectl("exec pair -c main -- sh -c echo${IFS}followed>/proc/1/fd/1");
  await tab.sees("followed");
  await tab.button("Earlier lines").click();
  await tab.sees("line 200.");
  await tab.button("Latest lines").click();
  await tab.page.getByLabel("Search the logs").fill("ERROR: db");
  await tab.sees("1 line, following");
  assert.deepEqual(await tab.page.locator(".log-text").allInnerTexts(), ["ERROR: db is gone"]);
}

/** The shell must outlast `meanwhile`, and end with its command when the user leaves. */
export async function checkTerminal(
  tab: Tab,
  kubectl: Kubectl,
  meanwhile = async (): Promise<void> => undefined,
): Promise<void> {
  const shows = (hasText: string | RegExp): Promise<void> => tab.page.locator(".xterm-rows", { hasText }).waitFor();
  const isSleeping = async (): Promise<boolean> => (await kubectl("exec pair -c main -- ps")).includes("sleep 4321");
  await tab.visit(`${path}/terminal`);
  await shows(/[#$]/);
  await tab.page.keyboard.type("kept=$OWN_NAME\n");
  await meanwhile();
  await tab.page.keyboard.type("echo still in $kept; sleep 4321\n");
  await shows("still in main");
  await eventually("the command to run", isSleeping);
  await tab.page.getByRole("link", { name: "Summary" }).click();
  await eventually("the command to end", async () => !(await isSleeping()));
}
