// A consumer of the change feed on a thread of its own, so that the load generator's garbage collections do not delay it.
// It posts "ready", and then the wall-clock time at which each of the next updates arrived.
import { parentPort, workerData } from "node:worker_threads";
import { connect } from "nats";
import { type FeedEvent, follow } from "../../../libs/history/change-feed/src/library/mod.ts";

export type Source = { readonly natsUrl: string } | { readonly kubeconfig: string | undefined };

async function relayed({ host, username, password }: URL): Promise<AsyncIterable<FeedEvent>> {
  const nats = await connect({ servers: host, user: username, pass: password });
  const { state } = await (await nats.jetstreamManager()).streams.info("KEELSON");
  const consumer = await nats.jetstream().consumers.get("KEELSON", { opt_start_seq: state.last_seq + 1 });
  const messages = await consumer.consume();
  return (async function* () {
    for await (const message of messages) yield message.json<{ data: FeedEvent }>().data;
  })();
}

async function followed(kubeconfig: string | undefined): Promise<AsyncIterable<FeedEvent>> {
  const events = follow({ kubeconfig, kinds: ["configmaps"] });
  while ((await events.next()).value?.type !== "synced");
  return events;
}

const { source, count } = workerData as { readonly source: Source; readonly count: number };
const events = await ("natsUrl" in source ? relayed(new URL(source.natsUrl)) : followed(source.kubeconfig));
const arrivals = new Map<number, number>();
parentPort?.postMessage("ready");
for await (const { type, revision } of events)
  if (type === "update" && arrivals.set(revision, performance.timeOrigin + performance.now()).size === count) break;
parentPort?.postMessage(arrivals);
