// Proves `why` and the dashboard's overview on incidents with real containers. All stories run side by side on one
// node. In each, bob does the harm, and carol, dave and erin make harmless changes before and after him.
import { rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ownModulesFlag } from "@keelson/supervisor";
import type { Explanation, ExplainedFinding } from "@keelson/why";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { describeWaits, flatten, type Outcome, outcomeOf } from "../../judges/history/incidents/outcome.ts";
import { accessibilityViolations, chromiumPath, launchBrowser, screenshot } from "../browser.ts";
import {
  cliMain,
  eventually,
  type LocalCluster,
  smallControlPlane,
  startLocalCluster,
  temporaryDirectory,
} from "../local-cluster.ts";
import { createOfflineMachine, type OfflineMachine, whyNoMachine } from "../offline-machine.ts";
import { common, stories } from "./incident-stories.ts";

const waitMs = 480_000;
const say = (text: string): void => void process.stdout.write(`${text}\n`);

describe.skipIf(whyNoMachine() !== undefined)("incidents (needs root and containerd)", { timeout: 1_500_000 }, () => {
  const home = temporaryDirectory("incidents");
  const all = Object.entries(stories);
  let machine: OfflineMachine;
  let cluster: LocalCluster;

  const kubectl = async (...args: readonly string[]): Promise<string> => {
    const { code, out, err } = await cluster.kubectl(...args);
    expect(code, err).toBe(0);
    return out;
  };
  const as = (user: string, ...args: readonly string[]) =>
    kubectl(`--as=${user}`, "--as-group=system:masters", ...args);
  const keelson = (...args: readonly string[]) =>
    cluster.run(process.execPath, [ownModulesFlag, cliMain, ...args, "--data-dir", cluster.dataDir]);
  const applyAs = async (user: string, items: readonly object[]): Promise<void> => {
    const file = join(home, `${user}.json`);
    writeFileSync(file, JSON.stringify({ apiVersion: "v1", kind: "List", items }));
    await as(user, "apply", "--server-side", "--force-conflicts", `--field-manager=${user}`, "-f", file);
  };
  const within = (namespace: string, object: object): object => {
    const { metadata } = object as { metadata: object };
    return { ...object, metadata: { ...metadata, namespace } };
  };
  const waitsOf = async (namespace: string, subject = "deployment/web"): Promise<readonly ExplainedFinding[]> => {
    const path = `/apis/history.keelson.io/v1/explanations?namespace=${namespace}&object=${subject}`;
    return (JSON.parse(await kubectl("get", "--raw", path)) as Explanation).waits;
  };

  beforeAll(async () => {
    machine = createOfflineMachine(`keelson-incidents-${process.pid}`);
    const flags = [...smallControlPlane, "--nodes=1", "--runtime=containerd", "--disable=ingress"];
    cluster = await startLocalCluster(flags, join(home, "cluster"), machine.enter);
    await applyAs(
      "ada",
      all.flatMap(([name, { objects }]) => [
        { apiVersion: "v1", kind: "Namespace", metadata: { name } },
        ...[common, ...objects].map((object) => within(name, object)),
      ]),
    );
    const ready = await cluster.kubectl(
      "wait",
      "deployments",
      "--all",
      "-A",
      "--for=condition=Available",
      `--timeout=${waitMs}ms`,
    );
    if (ready.code !== 0) throw new Error(await kubectl("get", "events", "-A", "--field-selector=type=Warning"));
    const succeeded = ["get", "cronjob/web", "-n", "nightly-job", "-o=jsonpath={.status.lastSuccessfulTime}"];
    await eventually("a job to succeed", async () => (await kubectl(...succeeded)) !== "", waitMs);
    // `why` takes a pod for healthy once it has been ready for ten seconds.
    await sleep(12_000);
  }, 1_200_000);

  afterAll(async () => {
    await cluster?.down();
    machine?.remove();
    rmSync(home, { recursive: true, force: true });
  });

  test("nobody innocent is named, and most culprits are named or ranked first", async () => {
    await applyAs(
      "carol",
      all.map(([name]) => within(name, { ...common, data: { BANNER: "sale" } })),
    );
    for (const [name, { harm }] of all)
      await (harm[0] === "apply"
        ? applyAs("bob", [within(name, JSON.parse(harm[1] ?? ""))])
        : as("bob", "-n", name, ...harm));
    await as("erin", "annotate", "deployments,daemonsets,cronjobs,configmaps", "--all", "-A", "ticket=OPS-7");
    for (const [name, { needsNewPod }] of all)
      if (needsNewPod === true) await as("dave", "-n", name, "delete", "pods", "-l=app=web", "--wait=false");

    const outcomes: Outcome[] = [];
    for (const [name, { subject }] of all) {
      const failing = async () => {
        const waits = await waitsOf(name, subject);
        return flatten(waits).some(isFailure) ? waits : sleep(3_000, false as const);
      };
      const waits = await eventually(`${name} to fail`, failing, 180_000).catch(() => waitsOf(name, subject));
      outcomes.push(outcomeOf(waits, "bob"));
      say(`\n${name}: ${outcomes.at(-1)}\n${describeWaits(waits)}`);
    }
    const counts = Map.groupBy(outcomes, (outcome) => outcome);
    say([...counts].map(([outcome, some]) => `${outcome}: ${some.length}`).join(", "));
    const file = join(tmpdir(), "keelson-incidents.gz");
    await keelson("export", "-o", file);
    say(`keelson why --file ${file} asks again.`);
    expect(outcomes).not.toContain("innocent named");
    expect(outcomes.filter((one) => one === "named" || one === "ranked first").length).toBeGreaterThanOrEqual(18);
  });

  test("the command prints a cause with its evidence, and calls suspects suspects", async () => {
    const printed = async (namespace: string): Promise<string> => {
      const { out } = await keelson("why", "deployment/web", "-n", namespace);
      say(out);
      return out;
    };
    expect(await printed("secret-item")).toMatch(
      /secret\/tls has no key cert.*\n(?: .*\n)* +cause +bob .*\n +without this change/,
    );
    expect(await printed("port-setting")).toMatch(/^ +suspects? +(?:1\. )?bob .* on configmap\/server/m);
  });

  test.skipIf(chromiumPath() === undefined)(
    "the overview shows causes, suspects and a Service without pods",
    async () => {
      await as("bob", "-n", "own-resolver", "set", "selector", "service/api", "app=backend");
      const browser = await launchBrowser(home, machine.enter);
      try {
        const page = await browser.open(cluster.report.dashboard ?? "");
        const views = [
          ["/?namespace=own-resolver", /service\/api selects no pod[^]*Caused by\s+bob/, "overview-service"],
          [
            "/?namespace=port-setting",
            /is not ready[^]*Suspect 1\s+bob[^]*Weak suspect 2\s+carol/,
            "overview-suspects",
          ],
          ["/objects/deployments.apps/port-setting/web", /is not ready[^]*Suspect 1\s+bob/, "summary-suspects"],
          ["/?namespace=read-only-root", /exited with code[^]*Suspect( 1)?\s+bob/, "overview-crash"],
        ] as const;
        await page.getByRole("heading", { name: "What is wrong" }).waitFor();
        for (const [path, text, name] of views) {
          await page.evaluate(`history.pushState(null, "", ${JSON.stringify(path)})`);
          await expect.poll(() => page.getByRole("main").innerText(), { timeout: 60_000 }).toMatch(text);
          for (const width of [1360, 390]) {
            await page.setViewportSize({ width, height: 820 });
            await screenshot(page, `${name}-${width}`);
          }
          expect.soft(await accessibilityViolations(page), name).toEqual([]);
        }
        expect(browser.errors).toEqual([]);
      } finally {
        await browser.close();
      }
    },
  );
});

/** More than a pod that is on its way. */
function isFailure({ reason, detail, waits, summary }: ExplainedFinding): boolean {
  if (waits.length > 0 || ["RollingOut", "PodsNotReady", "JobRunning", "Terminating"].includes(reason)) return false;
  if (reason === "AwaitingScheduler") return !summary.endsWith("default-scheduler");
  if (reason === "NotStarted") return detail !== "" && !detail.startsWith("containers with");
  return reason !== "ContainerNotReady" || detail !== "";
}
