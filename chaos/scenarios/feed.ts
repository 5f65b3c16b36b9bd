// The scenario in which the change feed's relays and the user's NATS fail. After each fault, every mirror must equal the
// cluster. A consumer that is away during a fault is the harder case, so most faults stop the mirrors meanwhile.
import { AppError } from "@keelson/base";
import { NatsError } from "nats";
import { streamName } from "../cluster/feed-pipeline.ts";
import type { FeedScenario, FeedStage } from "../contract.ts";

/** One round of a fault, while writes go on. Rounds are numbered from 0, and odd ones differ from even ones. */
export type FeedFault = (stage: FeedStage, round: number) => Promise<void>;

/** More than a snapshot has. */
const overflowMessages = 80;
const noStream = 10059;

async function withoutMirrors({ mirrors }: FeedStage, act: () => Promise<unknown>): Promise<void> {
  await Promise.all(mirrors.map((mirror) => mirror.stop()));
  await act();
  for (const mirror of mirrors) mirror.start();
}

async function lastSequence({ pipeline }: FeedStage): Promise<number> {
  return (await pipeline.admin((streams) => streams.info(streamName))).state.last_seq;
}

/** Resolves when the stream has grown to a sequence. */
async function reached(stage: FeedStage, sequence: number): Promise<void> {
  if (!(await stage.becomes(async () => (await lastSequence(stage)) >= sequence)))
    throw new AppError("chaos.not-ready", `the stream has not reached message ${sequence}`);
}

const oldCopy: FeedFault = async (stage, round) => {
  const { pipeline, writer } = stage;
  await pipeline.copyFolders();
  // The lost end then has a snapshot, so the same sequences come to hold other events.
  if (round % 2 === 0) await pipeline.admin((streams) => streams.purge(streamName));
  await writer.writes(10);
  await stage.settle("the writes that NATS will lose");
  await withoutMirrors(stage, async () => {
    await stage.fault("kill -9 of all NATS servers", () => pipeline.kill(...pipeline.servers), "not");
    await writer.writes(10);
    pipeline.restoreFolders();
    await stage.heal("NATS starts from an old copy of its folders", () => pipeline.start(...pipeline.servers));
  });
};

const deletedStream: FeedFault = async (stage, round) => {
  const { pipeline, writer } = stage;
  const deleteOnce = (): Promise<unknown> =>
    pipeline.admin((streams) =>
      streams.delete(streamName).catch((error: unknown) => {
        if (!(error instanceof NatsError) || error.api_error?.err_code !== noStream) throw error;
      }),
    );
  const act = async (): Promise<void> => {
    await writer.writes(5);
    await stage.fault("the stream is deleted", deleteOnce, "not");
    await reached(stage, 1);
  };
  await (round % 2 === 0 ? withoutMirrors(stage, act) : act());
};

const overflow: FeedFault = (stage) =>
  withoutMirrors(stage, async () => {
    const limit = (max_msgs: number) => stage.pipeline.admin((streams) => streams.update(streamName, { max_msgs }));
    const read = await lastSequence(stage);
    await stage.fault(`the stream holds only ${overflowMessages} messages`, () => limit(overflowMessages), "not");
    await reached(stage, read + overflowMessages + 5);
    await stage.heal("the stream's limit is lifted", () => limit(-1));
  });

function killServer(role: "leader" | "replica"): FeedFault {
  return async ({ pipeline, writer, fault, heal }, round) => {
    const leader = await pipeline.leader();
    const victim = role === "leader" ? leader : (pipeline.servers.filter((one) => one !== leader)[round % 2] ?? "");
    await fault(`kill -9 of ${victim}, a ${role} of the stream`, () => pipeline.kill(victim), "not");
    await writer.writes(15);
    await heal(`${victim} starts`, () => pipeline.start(victim));
    await writer.writes(10);
  };
}

const killRelay: FeedFault = async (stage, round) => {
  const { pipeline, writer } = stage;
  const victim = pipeline.relays[round % 2] ?? "";
  await stage.fault(`kill -9 of ${victim}`, () => pipeline.kill(victim), "not");
  await writer.writes(10);
  await stage.settle(`the kill of ${victim}`);
  await stage.heal(`${victim} starts`, () => pipeline.start(victim));
};

/** A ConfigMap may have 1 MiB of data. Its JSON is larger, and exceeds NATS' default `max_payload`. */
const largeObjects: FeedFault = async (stage, round) => {
  const { writer } = stage;
  const largest = (mark: string): string => mark.padEnd(1024 * 1024 - "text".length, '{"key":1}, ');
  await stage.fault("a ConfigMap of 1 MiB is created", () => writer.put("large", largest(`${round}`)), "not");
  await writer.put("large", largest(`${round} again`));
  await stage.settle("a ConfigMap of 1 MiB");
  await stage.heal("it is deleted", () => writer.delete("large"));
};

const plantedLoss: FeedFault = async (stage) => {
  const { pipeline, mirrors } = stage;
  let gaps: readonly number[] = [];
  await withoutMirrors(stage, async () => {
    gaps = mirrors.map((mirror) => mirror.gaps());
    // A reader passes over a snapshot that it does not need, so the message must be a change.
    const lastChange = () =>
      pipeline.admin((streams) => streams.getMessage(streamName, { last_by_subj: "keelson.objects.*.*.*.create" }));
    const read = await lastSequence(stage);
    await stage.becomes(async () => (await lastChange()).seq > read);
    const { seq } = await lastChange();
    await reached(stage, seq + 1);
    await stage.fault(
      `message ${seq} is removed`,
      () => pipeline.admin((streams) => streams.deleteMessage(streamName, seq, false)),
      "not",
    );
  });
  for (const [i, mirror] of mirrors.entries())
    if (!(await stage.becomes(async () => mirror.gaps() > (gaps[i] ?? 0))))
      stage.violation("gaps are noticed", `${mirror.name} has not noticed the loss of a message`);
};

export const feedFaults = {
  "NATS from an old copy": oldCopy,
  "a deleted stream": deletedStream,
  "an overflow": overflow,
  "a killed stream leader": killServer("leader"),
  "a restarted replica": killServer("replica"),
  "a killed relay": killRelay,
  "large objects": largeObjects,
  "a lost message": plantedLoss,
} as const satisfies Record<string, FeedFault>;

/** A scenario in which each round has each of these faults. */
export function feedScenarioOf(faults: readonly (keyof typeof feedFaults)[]): FeedScenario {
  return {
    name: "feed-faults",
    starts: "feed",
    needs: "nats-server",
    fault: `two relays and a stream of three replicas meet ${faults.join(", ")}`,
    invariant:
      "every mirror comes to equal the cluster and notices a lost message; one that may use the API never resets",
    objectiveMs: 30_000,
    objective: "from the last write after a fault until every mirror equals the cluster",
    seconds: 60,
    run: async (stage) => {
      let round = 0;
      do {
        for (const name of faults) {
          await feedFaults[name](stage, round);
          await stage.writer.writes(5);
          await stage.settle(name);
        }
        round++;
      } while (stage.timeFor(60_000));
    },
  };
}

export const feedScenario = feedScenarioOf(Object.keys(feedFaults) as (keyof typeof feedFaults)[]);
