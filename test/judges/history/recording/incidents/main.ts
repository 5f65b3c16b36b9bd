// The incidents of test/judges/history/incidents as a recording sees them: `node test/judges/history/recording/incidents/main.ts --seeds K`. Everybody
// is `kubectl`, nothing states a cause, watches lag by up to `lagMs`, and outages lose changes. Exit code 1 if the change
// of somebody innocent is named, or if a change is attributed to the wrong kind of author.
import { createPrng, messageOf, text } from "@keelson/base";
import type { WriteCause } from "@keelson/etcd-client";
import { type Change, keyOfRef } from "@keelson/history";
import type { Explanation, ExplainedFinding } from "@keelson/why";
import { runModelSeeds } from "../../../../sim/model-main.ts";
import type { Cluster } from "../../cluster.ts";
import { generateIncident, type Incident, type Observer, runIncident } from "../../incidents/incident.ts";
import { describeWaits } from "../../incidents/outcome.ts";
import { MemoryRecording } from "../in-memory.ts";

type Conditions = { readonly lagMs: number; readonly hasOutages: boolean; readonly isVerbose?: boolean };

await runModelSeeds<Incident & Conditions>({
  generate: (seed) => {
    const prng = createPrng(`recording-${seed}`);
    return {
      ...generateIncident(seed),
      isRecordedLate: false,
      lagMs: prng.pick([0, 800, 6_000]),
      hasOutages: prng.chance(0.35),
    };
  },
  run: async (seed, incident) => {
    const misattributed: string[] = [];
    const result = await runIncident(seed, incident, observerOf(seed, incident, misattributed)).catch(messageOf);
    if (typeof result === "string") return { violation: result, counts: new Map([["not as planned", 1]]) };
    const { outcome, culprit, waits } = result;
    const isWrong = outcome === "innocent named";
    if (isWrong || (incident.isVerbose === true && outcome !== "named"))
      process.stdout.write(`${outcome}: ${incident.harm} by ${culprit}\n${describeWaits(waits)}\n`);
    const conditions = incident.hasOutages ? "outages" : `lag ${incident.lagMs} ms`;
    return {
      violation: isWrong ? `somebody innocent is named for ${incident.harm}` : misattributed[0],
      counts: new Map([
        [outcome, 1],
        [`${conditions}: ${outcome}`, 1],
      ]),
    };
  },
});

function observerOf(seed: number, { lagMs, hasOutages }: Conditions, misattributed: string[]): Observer {
  return async (cluster) => {
    const prng = createPrng(`line-${seed}`);
    const recording = new MemoryRecording(cluster.api);
    await recording.start();
    const lags = new Map<string, number>();
    const lagOf = (path: string): number => lags.get(path) ?? lags.set(path, prng.below(lagMs + 1)).get(path) ?? 0;
    recording.http.delayOf = ({ target }) => (target.includes("watch=") ? lagOf(target.split("?")[0] ?? "") : 0);
    let isAsked = false;
    const disturb = async (): Promise<void> => {
      await cluster.sleep(15_000 + prng.below(30_000));
      if (isAsked) return;
      recording.http.isDown = true;
      recording.http.cut();
      await cluster.sleep(3_000 + prng.below(15_000));
      // Each resource's first watch finds its changes compacted.
      const expired = new Set<string>();
      recording.http.intercept = ({ target }) => {
        const [path = "", query = ""] = target.split("?");
        return query.includes("watch=") && !expired.has(path) && expired.add(path) ? { code: 410 } : undefined;
      };
      recording.http.isDown = false;
    };
    const outage = hasOutages ? disturb() : undefined;
    return async (path, culprit) => {
      isAsked = true;
      await outage;
      do await cluster.sleep(lagMs + 1_500);
      while (recording.recorder.status.gaps.some(({ untilMs }) => untilMs === undefined));
      const explanation = (await recording.history().api.call("GET", path)) as unknown as Explanation;
      await recording.stop();
      if (recording.failures.length > 0) throw recording.failures[0];
      const truth = await truthOf(cluster, recording, culprit);
      misattributed.push(...truth.misattributed);
      return { ...explanation, waits: withUsers(explanation.waits, truth.userOf) };
    };
  };
}

async function truthOf(cluster: Cluster, recording: MemoryRecording, culprit: string | undefined) {
  const real = await cluster.api.server.history.catchUp();
  const { revisions = [] } = (await recording.store.history?.scan(0)) ?? {};
  const causes = new Map(revisions.map(({ revision, cause }) => [revision, JSON.parse(text(cause)) as WriteCause]));
  const misattributed = [...causes.values()].flatMap(({ authorFrom, sourceVersion, actor, isByComponent = false }) => {
    const row = real.at(Number(sourceVersion));
    const isWrong = authorFrom === "managedFields" && row !== undefined && row.isByComponent !== isByComponent;
    return isWrong ? `${row.user}'s ${row.type} of ${row.key} is attributed to ${actor}` : [];
  });
  // A difference after a gap is the culprit's if it includes their change.
  const userOf = ({ revision, ref, atMs = 0 }: Change): string => {
    const { sourceVersion } = causes.get(revision) ?? {};
    if (sourceVersion !== undefined) return real.at(Number(sourceVersion))?.user ?? "nobody";
    const fromMs = recording.recorder.status.gaps[0]?.fromMs ?? atMs;
    const users = [...real.changesOf(keyOfRef(ref))]
      .filter(({ timeMs }) => timeMs >= fromMs - 7_000 && timeMs <= atMs)
      .map(({ user }) => user);
    return users.find((user) => user === culprit) ?? `${users.join(" or ")} in a gap`;
  };
  return { userOf, misattributed };
}

function withUsers(
  waits: readonly ExplainedFinding[],
  userOf: (change: Change) => string,
): readonly ExplainedFinding[] {
  const named = (change: Change): Change => ({ ...change, user: userOf(change) });
  return waits.map((wait) => ({
    ...wait,
    change: wait.change && named(wait.change),
    suspects: wait.suspects.map((suspect) => ({ ...suspect, change: named(suspect.change) })),
    waits: withUsers(wait.waits, userOf),
  }));
}
