// A bad rollout, its diagnosis and its undo, and then the loss of the API server and its history. Two recorders follow
// it: one that may read everything and has no audit log, and one that may read one namespace and has the audit log.
import assert from "node:assert/strict";
import { once } from "node:events";
import type { Change, Retention } from "@keelson/history";
import type { Explanation } from "@keelson/why";
import type { Page } from "playwright-core";
import { launchBrowser, screenshot } from "../../../e2e/browser.ts";
import { eventually, runCommand } from "../../../e2e/local-cluster.ts";
import { flatten } from "../incidents/outcome.ts";
import { differences } from "./compare.ts";
import { brokenApi, definition, image, password, shop, widget } from "./objects.ts";
import { keelsonJson, limitMs, say, shown, startKeelson, type Upstream } from "./upstream.ts";

type Recorded = Awaited<ReturnType<typeof startRecorder>>;

export async function checkRecording(upstream: Upstream): Promise<void> {
  await upstream.apply(...shop, brokenApi);
  await upstream.kubectl("-n shop rollout status deploy/web --timeout=240s");
  const whole = await startRecorder(upstream, "reader");
  const narrow = await startRecorder(upstream, "viewer", `--audit-log=${upstream.path("audit.log")}`);
  const dashboard = await startKeelson(
    "dashboard",
    ...whole.flag,
    `--kubeconfig=${upstream.cluster.kubeconfig}`,
    "--json",
  );
  const browser = await launchBrowser(upstream.cluster.directory);
  const page = await browser.open((JSON.parse(dashboard.line) as { url: string }).url);
  await badRollout(upstream, { whole, narrow, page });
  await secretsAndDefinitions(upstream, whole);
  await outage(upstream, { whole, narrow, page });
  assert.deepEqual(browser.errors, []);
  await browser.close();
  dashboard.child.kill();
  await restart(upstream, whole);
  narrow.child.kill();
  assert.deepEqual(await once(narrow.child, "exit"), [0, null]);
}

async function startRecorder(upstream: Upstream, account: string, ...flags: readonly string[]) {
  const [kubeconfig, directory] = [await upstream.kubeconfigOf("shop", account), upstream.path(`${account}.recording`)];
  const { child } = await startKeelson(
    "record",
    `--kubeconfig=${kubeconfig}`,
    "--context=prod",
    ...flags,
    "--json",
    directory,
  );
  return { child, kubeconfig, directory, flag: ["--recording", directory] };
}

type Parts = { readonly whole: Recorded; readonly narrow: Recorded; readonly page: Page };

function causeIn({ flag }: Recorded): Promise<Change> {
  const ask = async (): Promise<Change | undefined> =>
    flatten((await keelsonJson<Explanation>("why", "deploy/web", ...flag)).waits).find(({ change }) => change)?.change;
  return eventually("a cause", ask, limitMs);
}

async function badRollout(upstream: Upstream, { whole, narrow, page }: Parts): Promise<void> {
  const breakIt = (): Promise<string> => upstream.kubectl("-n shop set image deploy/web web=keelson.local/web:typo");
  const imageNow = (): Promise<string> => upstream.kubectl("-n shop get deploy/web -o jsonpath={..image}");
  await breakIt();
  const [inferred, audited] = [await causeIn(whole), await causeIn(narrow)];
  for (const { flag } of [whole, narrow]) await shown("why", "deploy/web", ...flag);
  const bare = await shown("why", `--kubeconfig=${narrow.kubeconfig}`, "--context=prod", "--exit-code");
  assert.equal(bare.code, 2, bare.err);
  assert.match(bare.out, /problems? in the namespace shop\n[^]*web:typo[^]* changed .*\(inferred\)/);
  const both = await shown("why", "-n", "shop", ...whole.flag, `--kubeconfig=${whole.kubeconfig}`, "--context=prod");
  assert.match(both.out, /cause +kubectl-set \(inferred\) on deployment\/web[^]*keelson undo \d+ .*--recording/);
  assert.deepEqual([inferred.who, audited.who], ["kubectl-set (inferred)", "admin (kubectl)"]);
  assert.match(inferred.did, /image from \S+:1 to \S+:typo/);

  await page.goto(`${new URL(page.url()).origin}/objects/deployments.apps/shop/web`);
  await page.getByText("is not rolled out").first().waitFor();
  await screenshot(page, "recording-broken");
  const { x = 0, y = 0 } = (await page.getByRole("slider").boundingBox()) ?? {};
  await page.mouse.click(x + 4, y + 10);
  await page.getByText("You are viewing the past").waitFor();
  await page.getByRole("cell", { name: image }).waitFor();
  await screenshot(page, "recording-past");

  const undo = (kubeconfig: string) =>
    shown("undo", `${inferred.revision}`, "-y", ...whole.flag, `--kubeconfig=${kubeconfig}`, "--context=prod");
  assert.match((await undo(whole.kubeconfig)).err, /forbidden.*nothing was changed/);
  assert.match(
    (await undo(await upstream.kubeconfigOf("shop", "editor"))).out,
    /Done\. To take this back: keelson undo \d+/,
  );
  assert.equal(await imageNow(), image);
  await upstream.kubectl("-n shop rollout status deploy/web --timeout=240s");

  await breakIt();
  await page.keyboard.press("n");
  await page.keyboard.press("1");
  await page.getByRole("button", { name: "Undo" }).first().click();
  await page.getByText(/\+\s+image: keelson/).waitFor();
  await screenshot(page, "recording-undo");
  await page.getByRole("dialog").getByRole("button", { name: "Undo", exact: true }).click();
  await page.getByText("Done, as revision").waitFor();
  assert.equal(await imageNow(), image);
  await shown("log", ...whole.flag);
}

async function secretsAndDefinitions(upstream: Upstream, { flag, directory }: Recorded): Promise<void> {
  const latest = (object: string, type: string): Promise<Change> =>
    eventually(
      `${object} to be ${type}d`,
      async () => {
        const [change] = (await keelsonJson<{ changes: Change[] }>("log", object, "-n", "shop", ...flag)).changes;
        return change?.type === type && change;
      },
      limitMs,
    );
  await upstream.kubectl("-n shop delete secret database");
  const deletion = await latest("secret/database", "delete");
  assert.equal(deletion.who, "(unknown)");
  const undone = await shown(
    "undo",
    `${deletion.revision}`,
    "-y",
    "--force",
    ...flag,
    `--kubeconfig=${upstream.cluster.kubeconfig}`,
  );
  assert.match(undone.out, /its values were not recorded/);
  assert.equal(await upstream.kubectl("-n shop get secrets -o name"), "");
  const search = (...texts: readonly string[]) =>
    runCommand("grep", ["-rlaF", ...texts.flatMap((text) => ["-e", text]), directory]);
  assert.notEqual((await search("/registry/secrets/shop/database")).out, "");
  assert.equal((await search(password, btoa(password))).out, "");

  await upstream.apply(definition);
  await eventually("the definition", () => upstream.apply(widget), limitMs);
  await latest("widgets.example.com/blue", "create");
  await upstream.kubectl("delete crd widgets.example.com");
  await latest("widgets.example.com/blue", "delete");
}

async function requireEqual({ kubeconfig, directory }: Recorded): Promise<void> {
  const count = await eventually(
    "the recording to equal the cluster",
    async () => {
      const found = await differences(kubeconfig, directory);
      assert.deepEqual(found.keys, []);
      return found.count;
    },
    limitMs,
  );
  assert.ok(count > 0);
  say(`${directory} equals the cluster in all ${count} objects`);
}

/** One recorder sleeps through it, so that the changes which it misses are compacted away. */
async function outage(upstream: Upstream, { whole, narrow, page }: Parts): Promise<void> {
  whole.child.kill("SIGSTOP");
  await upstream.loseHistory();
  for (const replicas of [1, 3]) await upstream.kubectl(`-n shop scale deploy/web --replicas=${replicas}`);
  await upstream.kubectl("-n shop create configmap made-meanwhile");
  await upstream.kubectl("-n shop delete rolebinding editor");
  await upstream.loseHistory();
  whole.child.kill("SIGCONT");
  for (const recorded of [whole, narrow]) await requireEqual(recorded);
  const isClosed = async (): Promise<boolean> => {
    const { gaps = [] } = (await keelsonJson<Retention>("record", "status", ...whole.flag)).recording ?? {};
    return gaps.some(({ isLossy }) => isLossy) && gaps.every(({ untilMs }) => untilMs !== undefined);
  };
  await eventually("the gap to end", isClosed, limitMs);
  const { out, err } = await shown("log", ...whole.flag, "--limit=6");
  assert.match(err, /^gap from .* Only the differences are known/m);
  assert.match(out, /\(during a gap\) .* deployment\/web +scaled it from 2 to 3/);
  const { changes } = await keelsonJson<{ changes: Change[] }>("log", "configmap/made-meanwhile", ...whole.flag);
  await page.goto(`${new URL(page.url()).origin}/changes?at=${changes[0]?.revision}`);
  await page.getByText("The recording has a gap").first().waitFor();
  await page.getByText("made-meanwhile").first().waitFor();
  await screenshot(page, "recording-gap");
}

async function restart(upstream: Upstream, whole: Recorded): Promise<void> {
  whole.child.kill("SIGKILL");
  await once(whole.child, "exit");
  await upstream.kubectl("-n shop delete configmap made-meanwhile");
  assert.match((await shown("blame", "configmap/made-meanwhile", ...whole.flag)).err, /the recorder is not running/);
  const refused = await shown(
    "undo",
    "deploy/web",
    "--to=now",
    "-y",
    ...whole.flag,
    `--kubeconfig=${upstream.cluster.kubeconfig}`,
  );
  assert.match(refused.err, /an undo needs a recording that is up to date/);
  const again = await startRecorder(upstream, "reader");
  await requireEqual(again);
  assert.match((await shown("record", "status", ...whole.flag)).out, /the recorder was not running/);
  again.child.kill();
}
