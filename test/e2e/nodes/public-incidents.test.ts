// Proves `keelson why -n NAMESPACE` on public reports of outages, re-enacted side by side with real containers. In each,
// bob does the harm. Before or after him carol changes a setting that every container reads, erin adds a setting and
// annotates, and dave starts the new pod in which the harm shows. With STORIES_OUT, that folder gets the answers.
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ownModulesFlag } from "@keelson/supervisor";
import type { Report } from "@keelson/why/examine";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { isRight, type Outcome, outcomeOfReport, worseOf } from "../../judges/history/incidents/outcome.ts";
import { common, type Manifest } from "../../judges/history/stories/story.ts";
import { trafficStories } from "../../judges/history/stories/traffic-stories.ts";
import { workloadStories } from "../../judges/history/stories/workload-stories.ts";
import { ensureTestImage } from "../../fixtures/image/recipe.ts";
import {
  cliMain,
  type LocalCluster,
  smallControlPlane,
  startLocalCluster,
  temporaryDirectory,
} from "../local-cluster.ts";
import { createOfflineMachine, type OfflineMachine, whyNoMachine } from "../offline-machine.ts";

const stories = Object.entries({ ...trafficStories, ...workloadStories });
const waitMs = 300_000;
const firstShareMin = 0.9;
const say = (text: string): void => void process.stdout.write(`${text}\n`);

describe.skipIf(whyNoMachine() !== undefined)(
  "public incidents (needs root and containerd)",
  { timeout: 1_500_000 },
  () => {
    const home = temporaryDirectory("stories");
    const out = process.env["STORIES_OUT"] ?? home;
    let machine: OfflineMachine;
    let cluster: LocalCluster;

    const kubectl = async (...args: readonly string[]): Promise<string> => {
      const ran = await cluster.kubectl(...args);
      expect(ran.code, `${args.join(" ")}: ${ran.err}`).toBe(0);
      return ran.out;
    };
    const as = (user: string, ...args: readonly string[]) =>
      kubectl(`--as=${user}`, "--as-group=system:masters", ...args);
    const applyAs = async (user: string, objects: readonly (readonly [namespace: string, object])[]): Promise<void> => {
      const items = objects.map(([namespace, one]) => ({
        ...one,
        metadata: { ...(one as Manifest).metadata, namespace },
      }));
      const file = join(home, "manifests.json");
      writeFileSync(file, JSON.stringify({ apiVersion: "v1", kind: "List", items }));
      await as(user, "apply", "--server-side", "--force-conflicts", `--field-manager=${user}`, "-f", file);
    };
    const keelson = (...args: readonly string[]) =>
      cluster.run(process.execPath, [ownModulesFlag, cliMain, ...args, "--data-dir", cluster.dataDir]);
    const why = async (name: string, ...scope: readonly string[]): Promise<Report> => {
      const ran = await keelson("why", ...scope, "--json");
      expect(ran.code, ran.err).toBe(0);
      writeFileSync(join(out, `${name}.json`), ran.out);
      return JSON.parse(ran.out) as Report;
    };
    const install = async (isWanted: (object: Manifest) => boolean): Promise<void> => {
      const all = stories.flatMap(([name, { objects }]) => [common, ...objects].map((one) => [name, one] as const));
      await applyAs(
        "ada",
        all.filter(([, one]) => isWanted(one as Manifest)),
      );
      await kubectl("wait", "deployments", "--all", "-A", "--for=condition=Available", `--timeout=${waitMs}ms`);
      await kubectl("wait", "pods", "-l=app", "-A", "--for=condition=Ready", `--timeout=${waitMs}ms`);
    };
    const changeLogLevel = (isWanted: (position: number) => boolean): Promise<void> =>
      applyAs(
        "carol",
        stories
          .filter((_, position) => isWanted(position))
          .map(([name]) => [name, { ...common, data: { LOG_LEVEL: "debug" } }]),
      );
    const reported = async (namespace: string): Promise<string> => {
      const events = await kubectl("get", "events", "-n", namespace, "--field-selector=type=Warning");
      const logs = await cluster.kubectl("logs", "-n", namespace, "-l=app", "--all-containers", "--ignore-errors");
      return events + logs.out;
    };

    beforeAll(async () => {
      mkdirSync(out, { recursive: true });
      machine = createOfflineMachine(`keelson-stories-${process.pid}`);
      const flags = [...smallControlPlane, "--nodes=1", "--runtime=containerd"];
      cluster = await startLocalCluster(flags, join(home, "cluster"), machine.enter);
      const { archive } = await ensureTestImage(join(home, "images"));
      await cluster.ctrImages("import", archive);
      await applyAs(
        "ada",
        stories.map(([name]) => [name, { apiVersion: "v1", kind: "Namespace", metadata: { name } }]),
      );
      const isLast = ({ kind, metadata }: Manifest): boolean =>
        metadata.name === "web" && /Deployment|StatefulSet/.test(kind);
      await install((one) => !isLast(one));
      await install(isLast);
      // `why` takes a pod for healthy once it has been ready for ten seconds.
      await sleep(15_000);
    }, 1_200_000);

    afterAll(async () => {
      await cluster?.down();
      machine?.remove();
      rmSync(home, { recursive: true, force: true });
    });

    test("before the harm, nothing is wrong", async () => {
      const { problems } = await why("healthy", "-A");
      // That story begins with a webhook whose server is scaled to zero.
      const others = problems.filter(({ ref }) => ref.namespace !== "webhook-fails-closed");
      expect(others.map(({ ref, title }) => `${ref.namespace}: ${title}`)).toEqual([]);
    });

    test("the culprit comes first, and nobody innocent is called the cause", async () => {
      await changeLogLevel((position) => position % 2 === 0);
      for (const [name, { harm }] of stories)
        for (const step of harm)
          await ("kind" in step ? applyAs("bob", [[name, step]]) : as("bob", "-n", name, ...step));
      await changeLogLevel((position) => position % 2 === 1);
      await applyAs(
        "erin",
        stories.map(([name]) => [name, { ...common, data: { BANNER: "sale" } }]),
      );
      await as("erin", "annotate", "deployments,services,configmaps", "--all", "-A", "ticket=OPS-7");
      for (const [name, { nudge }] of stories) if (nudge !== undefined) await as("dave", "-n", name, ...nudge);

      const deadlineMs = Date.now() + 180_000;
      const unharmed: string[] = [];
      for (const [name, { symptom }] of stories) {
        while (symptom?.test(await reported(name)) === false && Date.now() < deadlineMs) await sleep(4_000);
        if (Date.now() >= deadlineMs && symptom?.test(await reported(name)) === false) unharmed.push(name);
      }
      // Nobody asks in the first seconds, in which a failure cannot be told from a pod that is starting.
      await sleep(45_000);

      const outcomes: Outcome[] = [];
      for (const [name] of stories) {
        const report = await why(name, "-n", name);
        writeFileSync(join(out, `${name}.txt`), await reported(name));
        // The right suspect below a headline that blames the innocent people's ConfigMap is no right answer.
        const isMisled = report.problems[0]?.object === `configmap/${common.metadata.name}`;
        outcomes.push(worseOf(outcomeOfReport(report, "bob"), isMisled ? "ranked lower" : "named"));
        say(`${name}: ${outcomes.at(-1)}: ${report.problems[0]?.title ?? "no problem"}`);
      }
      await keelson("export", "-o", join(out, "history.gz"));
      say(`${outcomes.filter(isRight).length} of ${stories.length} culprits come first`);
      expect(unharmed, "stories whose harm did not show").toEqual([]);
      expect(outcomes).not.toContain("innocent named");
      expect(outcomes.filter(isRight).length).toBeGreaterThanOrEqual(firstShareMin * stories.length);
    });
  },
);
