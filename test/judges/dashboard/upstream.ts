// The dashboard on upstream's cluster: without a recording, with one, with a recorder that stops, and shared through a
// real OpenID provider.
import assert from "node:assert/strict";
import { once } from "node:events";
import { inspect } from "node:util";
import { launchBrowser, screenshot, type TestBrowser } from "../../e2e/browser.ts";
import { checkLogs, checkTerminal, createPair } from "../../e2e/dashboard-containers.ts";
import {
  checkEveryAction,
  checkEveryPage,
  checkOutage,
  checkRecovery,
  type Kubectl,
  openEveryPage,
  Tab,
} from "../../e2e/dashboard-tab.ts";
import { eventually } from "../../e2e/local-cluster.ts";
import { image, shop } from "../history/recording/objects.ts";
import { limitMs, say, startKeelson, type Upstream } from "../history/recording/upstream.ts";
import { sharedUrl, type TestProvider } from "./provider.ts";

type Parts = {
  readonly upstream: Upstream;
  readonly kubectl: Kubectl;
  readonly browser: TestBrowser;
  readonly provider: TestProvider;
};

const noHistory = /This cluster keeps no history/;
const notKeelson = /Not available here/;

export async function checkDashboard(upstream: Upstream, provider: TestProvider): Promise<void> {
  const kubectl: Kubectl = (words, input) => upstream.kubectl(`-n shop ${words}`, JSON.stringify(input));
  await upstream.apply(...shop);
  await kubectl("rollout status deploy/web --timeout=240s");
  const parts = { upstream, kubectl, provider, browser: await launchBrowser(upstream.cluster.directory) };
  const failed: string[] = [];
  for (const check of [withoutRecording, withRecording, shared, throughOutages])
    await check(parts).catch((error: unknown) => {
      say(inspect(error));
      failed.push(check.name);
    });
  assert.deepEqual(failed, []);
  assert.deepEqual(parts.browser.errors, []);
  await parts.browser.close();
}

async function openDashboard({ upstream, browser }: Parts, ...flags: readonly string[]) {
  const { child, line } = await startKeelson(
    "dashboard",
    `--kubeconfig=${upstream.cluster.kubeconfig}`,
    "--json",
    ...flags,
  );
  const { url } = JSON.parse(line) as { url: string };
  const tab = new Tab(await browser.open(url));
  tab.page.setDefaultTimeout(40_000);
  const close = async (): Promise<void> => {
    await screenshot(tab.page, `upstream-${new URL(url).port}`);
    await tab.page.close();
    child.kill();
  };
  return { tab, url: new URL(url), [Symbol.asyncDispose]: close };
}

async function withoutRecording(parts: Parts): Promise<void> {
  await using dashboard = await openDashboard(parts);
  const { tab } = dashboard;
  await checkEveryPage(tab, {
    "/": /What is wrong[^]*keeps no history/,
    "/changes": noHistory,
    "/timeline": noHistory,
    "/control-plane": notKeelson,
    "/web": /Events[^]*ScalingReplicaSet/,
    "/yaml": /kind: Deployment/,
  });
  await checkEveryAction(tab, { kubectl: parts.kubectl, done: /^Done\.$/, hasUndo: false, node: "node-1" });
  say("every page and action works without a recording");
}

async function withRecording(parts: Parts): Promise<void> {
  const { upstream, kubectl } = parts;
  const directory = upstream.path("dashboard.recording");
  const record = () => startKeelson("record", `--kubeconfig=${upstream.cluster.kubeconfig}`, "--json", directory);
  const stop = async ({ child }: Awaited<ReturnType<typeof record>>): Promise<void> => {
    child.kill();
    await once(child, "exit");
  };
  let recorder = await record();
  const lacking = { "/control-plane": notKeelson, "/charts": notKeelson };
  const actions = { kubectl, node: "node-1" };
  {
    await using dashboard = await openDashboard(parts, "--recording", directory);
    const { tab } = dashboard;
    await checkEveryAction(tab, { ...actions, done: /^Done, as revision/, hasUndo: true });
    await checkEveryPage(tab, lacking);
    say("every page and action works with a recording");

    await kubectl("create configmap missed --from-literal=key=first");
    await kubectl('patch configmap/missed --type=merge -p {"data":{"key":"second"}}');
    await tab.visit("/objects/configmaps/shop/missed/yaml");
    await tab.sees("was first");
    await stop(recorder);
    await tab.sees("The recording has a gap");
    const unknown = /The recording has a gap[^]*Not known/;
    const ofHistory = Object.fromEntries(
      ["/changes", "/timeline", "/versions", "/causes"].map((end) => [end, unknown]),
    );
    await checkEveryPage(tab, { ...lacking, ...ofHistory, "/": /What is wrong/, "/yaml": /kind: Deployment/ });
    await tab.visit("/");
    await tab.settled();
    await screenshot(tab.page, "recorder-stopped");
    await checkEveryAction(tab, { ...actions, done: /^Done, and not recorded\.$/, hasUndo: false });
    recorder = await record();
    await tab.visit("/changes");
    await tab.page.getByRole("list", { name: "Changes" }).waitFor();
    await tab.page.getByText("The recording has a gap").waitFor({ state: "detached" });
    say("every page and action works while the recorder is away, and the history returns with it");
    await stop(recorder);
  }
  await kubectl("delete configmap missed");
  await using dashboard = await openDashboard(parts, "--recording", directory);
  const { tab } = dashboard;
  await tab.visit("/objects/configmaps/shop/missed");
  await tab.sees("This is the last version that was seen");
  assert.equal(await tab.page.getByRole("group", { name: "key" }).innerText(), "second");
  await checkEveryPage(tab, lacking);
  await checkEveryAction(tab, { ...actions, done: /^Done, and not recorded\.$/, hasUndo: false });
  say("every page and action works with a recording that has ended");
}

/** The user may edit one namespace. Each ID token expires within seconds. */
async function shared({ upstream, kubectl, browser, provider }: Parts): Promise<void> {
  await createPair(kubectl, image);
  await kubectl("create rolebinding ada --clusterrole=edit --user=ada");
  const server = [
    `--server=https://${upstream.cluster.network.gateway}:6443`,
    `--certificate-authority=${upstream.path("tls.crt")}`,
  ];
  const { child } = await startKeelson("dashboard", ...server, ...provider.dashboardFlags, "--json");
  const tab = new Tab(await browser.open(`${sharedUrl}/?namespace=shop`, { ignoreHTTPSErrors: true }));
  tab.page.setDefaultTimeout(30_000);
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(async () => {
    await screenshot(tab.page, "upstream-shared");
    await tab.page.close();
    child.kill();
  });
  // The provider's pages name a font on the internet.
  await tab.page.route(/fonts\.googleapis\.com/, (route) => route.abort());
  await tab.button("Sign in with your identity provider").click();
  await tab.page.locator("[name=login]").fill("ada");
  await tab.page.locator("[name=password]").fill("any");
  await tab.button("Sign-in").click();
  await tab.button("Continue").click();
  // It issues a refresh token only after a sign-in that asks for consent.
  await tab.sees(/offline access/);
  await tab.button("Continue").click();
  await tab.page.locator(".identity", { hasText: "ada" }).waitFor();
  const renewal = async (): Promise<void> => {
    const before = provider.refreshes;
    await eventually("the token's renewal", async () => provider.refreshes > before, limitMs);
  };
  await checkLogs(tab, kubectl);
  await checkTerminal(tab, kubectl, renewal);
  say("logs and a terminal work on upstream's kubelet, and the terminal outlives its token");

  await tab.visit("/objects/deployments.apps/shop/web/edit");
  await tab.append("\n# a draft\n");
  provider.failures = 1;
  await renewal();
  assert.equal(provider.failures, 0);
  await tab.sees("# a draft");
  await tab.button("Discard changes").click();
  const forbidden = /do not have permission/;
  await checkEveryPage(tab, {
    ...{ "/": /What is wrong/, "/changes": noHistory, "/timeline": noHistory },
    ...{ "/control-plane": notKeelson, "/objects/nodes": forbidden, "/shop/web/logs": /following/ },
  });
  await checkEveryAction(tab, { kubectl, done: /^Done\.$/, hasUndo: false, node: undefined });
  say(`a user of one namespace stays signed in through a 503 of the provider, and ${provider.refreshes} renewals`);
}

async function throughOutages(parts: Parts): Promise<void> {
  const { upstream, kubectl, browser } = parts;
  await using dashboard = await openDashboard(parts);
  const { origin, hash } = dashboard.url;
  const tabs = await openEveryPage(dashboard.tab, (path) => browser.open(origin + path + hash));
  for (const program of ["etcd", "kube-apiserver"]) {
    await upstream.cluster.programs.kill(program);
    await checkOutage(tabs);
    upstream.cluster.programs.startAgain(program);
    await checkRecovery(tabs, kubectl, `after-${program}`);
    say(`every open page says that it does not know while ${program} is down, and recovers`);
  }
}
