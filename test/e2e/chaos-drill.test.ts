// Runs the manual's page on chaos drills against a local cluster. Also proves that a drill asks first, refuses a cluster with a
// member down, runs alone, stops when the user's URL fails, and cleans up after an interrupt.
import { once } from "node:events";
import { existsSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { type ClusterReport, ownModulesFlag } from "@keelson/supervisor";
import { shellBlocks } from "../static/docs/commands.ts";
import { cleanUpAfterExit } from "../harness/cleanup-guard.ts";
import {
  cliMain,
  eventually,
  keelson,
  onPath,
  type Ran,
  runCommand,
  spawnKeelson,
  temporaryDirectory,
} from "./local-cluster.ts";

const [scenarioBlock, killBlock, drillBlock, urlBlock] = shellBlocks()
  .filter(({ place, machines }) => place.startsWith("docs/cluster/chaos-drills.md") && machines.includes("laptop"))
  .map(({ text }) => text);
const home = temporaryDirectory("drill");
const onCluster = ["--data-dir", join(home, ".keelson")];
const cancelCleanup = cleanUpAfterExit([process.execPath, cliMain, "down", ...onCluster]);

let applicationStatus = 200;
const application = createServer((_, response) => response.writeHead(applicationStatus).end());
const applicationUrl = (): string => `http://127.0.0.1:${(application.address() as AddressInfo).port}/`;

beforeAll(() => once(application.listen(0, "127.0.0.1"), "listening"));
afterAll(async () => {
  application.close();
  await keelson("down", ...onCluster);
  cancelCleanup();
  rmSync(home, { recursive: true, force: true });
});

function runBlock(block = "false"): Promise<Ran> {
  const script = `keelson() {
    case "$1" in up) set -- "$@" --port-base=26600 --runtime=hollow --nodes=1 --nats-servers=1 ;; esac
    '${process.execPath}' '${ownModulesFlag}' '${cliMain}' "$@"
  }\ncd '${home}'\nmkdir -p .keelson\nexec 2>&1\n${block}`;
  return runCommand("bash", ["-e", "-c", script], { APP_URL: applicationUrl() });
}

async function processes(): Promise<ClusterReport["processes"]> {
  return (JSON.parse((await keelson("status", "--json", ...onCluster)).out) as ClusterReport).processes;
}

async function restarts(): Promise<number> {
  return (await processes()).reduce((sum, one) => sum + one.restarts, 0);
}

async function expectNoDrillNamespace(): Promise<void> {
  const { out } = await runBlock("keelson kubectl get namespaces");
  expect(out).toMatch(/^kube-system /m);
  expect(out).not.toMatch(/^keelson-drill-/m);
}

/** Starts a drill, and resolves when it has killed the store's leader. */
async function drillUntilFirstKill(...flags: readonly string[]) {
  const child = spawnKeelson(["chaos", "drill", "--yes", ...onCluster, ...flags]);
  const killed = Promise.withResolvers<void>();
  let out = "";
  child.stdout?.setEncoding("utf8").on("data", (text: string) => {
    out += text;
    if (out.includes("killed store-")) killed.resolve();
  });
  const ended = once(child, "close").then(() => ({ code: child.exitCode, out }));
  await Promise.race([killed.promise, ended]);
  return { child, ended };
}

test("the manual's scenario kills five leaders and writes its report", { timeout: 300_000 }, async () => {
  // The exit code also depends on the recovery times, and so on the machine's load.
  expect((await runBlock(scenarioBlock)).out).toMatch(/no violation: .*\n +recovery: .* of 5 /);
  expect(existsSync(join(home, "reports/leader-kill.html"))).toBe(true);
});

describe.skipIf(!onPath("kubectl"))("on a local cluster (skipped without kubectl)", { timeout: 300_000 }, () => {
  let started: Ran;
  beforeAll(async () => void (started = await runBlock(killBlock)), 300_000);
  beforeEach(async () => {
    applicationStatus = 200;
    await eventually("all processes", async () => (await processes()).every(({ ready }) => ready), 120_000);
  }, 150_000);

  test("kill leader names the killed member and another that leads", async () => {
    expect(started.out).toMatch(
      /killed (store-\d) .*\n(?!\1)store-\d is the leader now\nCluster: .*\nconfigmap\/still-here created/,
    );
    expect(await restarts()).toBe(1);
  });

  test("a drill kills nothing without consent, with a URL that fails already, or with a member down", async () => {
    const before = await restarts();
    const expectRefusal = async (reason: string, ...flags: readonly string[]): Promise<void> => {
      const { code, out } = await keelson("chaos", "drill", "--json", ...onCluster, ...flags);
      expect(JSON.parse(out)).toMatchObject({ verdict: "refused", problems: [expect.stringContaining(reason)] });
      expect(code).toBe(2);
    };
    await expectRefusal("not confirmed");
    applicationStatus = 302;
    await expectRefusal("status 302", "--yes", "--url", applicationUrl());
    const follower = (await processes()).find(({ role }) => role === "follower")?.name ?? "";
    await keelson("stop", follower, ...onCluster);
    await expectRefusal(`${follower} is down`, "--yes");
    await keelson("start", follower, ...onCluster);
    expect(await restarts()).toBe(before);
  });

  test("a second drill is refused, and the next one cleans up after one that was killed", async () => {
    const first = await drillUntilFirstKill();
    first.child.kill("SIGSTOP");
    const isLockedOut = async (): Promise<boolean> => (await runBlock(drillBlock)).out.includes("another drill");
    await eventually("the refusal", isLockedOut, 120_000).finally(() => first.child.kill("SIGKILL"));
    await first.ended;
    const { code, out } = await runBlock(drillBlock);
    expect(code, out).toBe(0);
    await expectNoDrillNamespace();
  });

  test("the manual's drill restarts three processes, and calls the URL", async () => {
    const before = await restarts();
    expect((await runBlock(urlBlock)).out).toMatch(/^PASS .*\n.* [1-9]\d* accepted.*\n.* [1-9]\d* calls, 0 failed/m);
    expect(await restarts()).toBe(before + 3);
  });

  test("a drill stops when the URL fails", async () => {
    const { ended } = await drillUntilFirstKill("--url", applicationUrl());
    applicationStatus = 503;
    const { code, out } = await ended;
    expect(out).toMatch(/^FAIL\n.* status 503/m);
    expect([code, out.includes("killed controller-manager")]).toEqual([1, false]);
  });

  test("an interrupted drill kills no more, and cleans up", async () => {
    const { child, ended } = await drillUntilFirstKill();
    child.kill("SIGINT");
    const { code, out } = await ended;
    expect([code, out.includes("killed scheduler")], out).toEqual([130, false]);
    await expectNoDrillNamespace();
  });
});
