// Proves with the installed package that the manual's two consumers of NATS mirror a cluster through many rounds of each
// fault of the scenario `feed-faults`, on an old and on a new release of NATS. Go builds both.
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { layoutOf } from "@keelson/supervisor";
import { afterAll, beforeAll, describe, test } from "vitest";
import { runFeedScenarioAt } from "../../chaos/feed-run.ts";
import { timesOf } from "../../chaos/result.ts";
import { feedScenarioOf } from "../../chaos/scenarios/feed.ts";
import { repository } from "../static/docs/documents.ts";
import { manualMirrors } from "../fixtures/feed/manual-mirrors.ts";
import { expectRestartedReplicaToCatchUp } from "../fixtures/feed/restarted-replica.ts";
import { succeed, UserProject } from "../fixtures/feed/user-project.ts";
import { cleanUpAfterExit } from "../harness/cleanup-guard.ts";
import { onPath, temporaryDirectory } from "./local-cluster.ts";

const rounds = Number(process.env["KEELSON_FEED_ROUNDS"] ?? 20);
const releases = ["2.10.27", "2.15.3"];
/** The faults mostly wait for elections and timers, so these groups run at the same time, each with its own NATS. */
const groups = [
  ["NATS from an old copy", "a killed relay"],
  ["a killed stream leader", "a restarted replica", "large objects"],
  ["a deleted stream", "an overflow", "a lost message"],
] as const;
const portBase = 26_200;

const folderOf = (release: string): string => join(repository, ".cache/nats-server", release);

beforeAll(async () => {
  for (const release of releases.filter((one) => onPath("go") && !existsSync(join(folderOf(one), "nats-server"))))
    await succeed(["go", "install", `github.com/nats-io/nats-server/v2@v${release}`], { GOBIN: folderOf(release) });
}, 1_200_000);

test.skipIf(!onPath("go")).for(["nats-server", ...releases.map((release) => join(folderOf(release), "nats-server"))])(
  "a replica that restarts in the middle of a snapshot catches up (%s)",
  { timeout: 300_000 },
  (natsServer) => expectRestartedReplicaToCatchUp(natsServer, portBase + 180),
);

describe.skipIf(!onPath("go"))("the manual's mirrors", () => {
  const project = new UserProject(temporaryDirectory("feed-faults"));
  const { dataDir, adminKubeconfig } = layoutOf(join(project.folder, "cluster"));
  const down = [project.keelson, "down", `--data-dir=${dataDir}`];
  let cancelCleanup: (() => void) | undefined;

  beforeAll(async () => {
    await project.install();
    cancelCleanup = cleanUpAfterExit(down);
    const counts = ["store-members", "apiservers", "nats-servers", "schedulers", "controller-managers"];
    const shape = [`--port-base=${portBase}`, "--runtime=hollow", "--nodes=0", ...counts.map((name) => `--${name}=1`)];
    await succeed([project.keelson, "up", "--detach", `--data-dir=${dataDir}`, ...shape]);
  }, 1_200_000);

  afterAll(async () => {
    await succeed(down);
    cancelCleanup?.();
    if (process.env["KEELSON_CHAOS_KEEP"] !== "1") rmSync(project.folder, { recursive: true, force: true });
  }, 120_000);

  const runs = releases.flatMap((release) => groups.map((faults) => ({ release, faults })));
  for (const [index, { release, faults }] of runs.entries())
    test.concurrent(
      `equal the cluster on NATS ${release} after ${faults.join(", ")}`,
      { timeout: 3_600_000 },
      async ({ expect }) => {
        const site = {
          directory: join(project.folder, `run-${index}`),
          firstPort: portBase + 100 + 10 * index,
          natsServer: join(folderOf(release), "nats-server"),
          keelson: [project.keelson],
          kubeconfig: adminKubeconfig,
          namespace: `run-${index}`,
          moreMirrors: (urls: readonly string[]) => manualMirrors(project, urls),
        };
        const options = { seed: index, seconds: 0, faults: rounds, say: () => undefined, onStart: () => undefined };
        const { violations, recoveries } = await runFeedScenarioAt(site, feedScenarioOf(faults), options);
        const times = faults.map((fault) => timesOf(recoveries.filter(({ label }) => label === fault)));
        for (const [i, { count = 0, median = 0, worst = 0 } = {}] of times.entries())
          process.stdout.write(
            `NATS ${release}, ${faults[i]}: ${count} rounds, median ${median.toFixed(0)} ms, worst ${worst.toFixed(0)} ms\n`,
          );
        expect(violations).toEqual([]);
        expect(times.map((one) => one?.count)).toEqual(faults.map(() => rounds));
      },
    );
});
