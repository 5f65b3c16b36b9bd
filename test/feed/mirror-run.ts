// Mirrors a cluster with the manual's two examples while it is written to, through kills of the store's leader, API
// servers, relays and NATS, a compaction while all readers are down, and a restore.
import { randomInt } from "node:crypto";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { FeedEvent, FeedObject } from "@keelson/history/feed-events";
import { expect } from "vitest";
import { eventually } from "../e2e/local-cluster.ts";
import { freePorts } from "../harness/free-ports.ts";
import { natsCommand, Program } from "./program.ts";
import { type MirrorProgram, succeed, type UserProject } from "./user-project.ts";

/** A local cluster, or one on machines. */
export type Site = {
  readonly kubeconfig: string;
  /** The command prefix of a place that reaches the cluster. */
  readonly enter: readonly string[];
  /** Each waits until the processes that were killed earlier are back. */
  killStoreLeader(): Promise<void>;
  killApiserver(round: number): Promise<void>;
  compact(revision: string): Promise<unknown>;
  backUp(): Promise<unknown>;
  restore(): Promise<void>;
};

const rounds = 20;
const kinds = "configmaps,deployments";
const patience = { timeout: 120_000, interval: 500 };

export async function expectMirrorsThroughFaults(site: Site, project: UserProject): Promise<void> {
  const { enter, kubeconfig } = site;
  const env = { KUBECONFIG: kubeconfig };
  const keelson = (...words: string[]): Program => new Program([...enter, project.keelson, ...words], { env });
  const [port = 0] = await freePorts(1);
  const url = `nats://127.0.0.1:${port}`;
  const nats = new Program([...enter, ...natsCommand(port, join(project.folder, "nats"))]);
  const relays = [1, 2].map(() => keelson("relay", `--nats-servers=${url}`, `--kinds=${kinds}`));
  const mirrors = [project.startTypeScriptMirror(kubeconfig, enter), project.startPythonMirror(url, enter)];
  await expectMirrored(site, mirrors);
  await succeed([...enter, "kubectl", "create", "deployment", "web", "--image=keelson.local/web:1"], env);

  const writer = new Program([...enter, process.execPath, join(import.meta.dirname, "writer/main.ts")], { env });
  for (let round = 0; round < rounds; round++) {
    if (round === rounds / 2) await site.backUp();
    await site.killStoreLeader();
    await site.killApiserver(round);
    for (const victim of [relays[round % relays.length], nats]) {
      // Each kill hits a pipeline in which changes are flowing.
      for (const { program } of mirrors) await moreLines(program, 3);
      await sleep(randomInt(100));
      expect(victim?.isRunning).toBe(true);
      await victim?.kill();
      victim?.start();
    }
  }
  await writer.kill();
  await expectMirrored(site, mirrors);

  const readers = [...relays, ...mirrors.map(({ program }) => program)];
  for (const reader of readers) await reader.kill();
  await writeSome(writer);
  await site.compact(writer.lines.at(-1) ?? "");
  for (const reader of readers) reader.start();
  await expectMirrored(site, mirrors);

  const log = keelson("log", "--follow", "--json", "configmaps", "--limit=1");
  await moreLines(log, 1);
  await site.restore();
  await expectMirrored(site, mirrors);
  await writeSome(writer);
  await expectMirrored(site, mirrors);
  await expect.poll(() => log.out, patience).toContain(`"revision":${writer.lines.at(-1)},`);
  expect(log.json<FeedEvent>().filter(({ type }) => type === "reset")).toHaveLength(1);

  const stream = keelson("feed", `--nats-servers=${url}`);
  const events = (): FeedEvent[] => stream.json<{ data: FeedEvent }>().map(({ data }) => data);
  for (const { program } of mirrors) {
    const seen = program.lines.filter((line) => !line.includes(" snapshot "));
    await expect.poll(() => changeLines(events()), patience).toEqual(seen);
  }
  expectEachChangeOnce(events(), writer.lines);
  process.stdout.write(
    `${events().length} messages, ${writer.lines.length} acknowledged writes, ${rounds} rounds of kills\n`,
  );
}

/** Waits until each mirror equals what kubectl lists. */
export async function expectMirrored(
  site: Pick<Site, "enter" | "kubeconfig">,
  mirrors: readonly MirrorProgram[],
): Promise<void> {
  const list = [...site.enter, "kubectl", "get", kinds, "--all-namespaces", "--output=json"];
  const compare = async (): Promise<boolean> => {
    const { items } = JSON.parse(await succeed(list, { KUBECONFIG: site.kubeconfig })) as { items: FeedObject[] };
    const listed = items.map((one) => [
      `${one.kind?.toLowerCase()}s/${one.metadata.namespace}/${one.metadata.name}`,
      one,
    ]);
    for (const { objects } of mirrors)
      expect(withoutManagedFields(objects())).toEqual(withoutManagedFields(Object.fromEntries(listed)));
    return true;
  };
  await eventually("the mirrors to equal the cluster", compare, patience.timeout);
}

/** Only some versions of kubectl print them. */
function withoutManagedFields(objects: unknown): unknown {
  return JSON.parse(JSON.stringify(objects, (name, value: unknown) => (name === "managedFields" ? undefined : value)));
}

async function moreLines(program: Program, count: number): Promise<void> {
  const wanted = program.lines.length + count;
  await eventually("more output", async () => program.lines.length >= wanted, patience.timeout);
}

async function writeSome(writer: Program): Promise<void> {
  writer.start();
  await moreLines(writer, 50);
  await writer.kill();
}

/** The changes as the examples print them. */
function changeLines(events: readonly FeedEvent[]): string[] {
  return events.flatMap((event) =>
    "author" in event
      ? `${event.revision} ${event.type} ${event.ref.resource}/${event.ref.namespace}/${event.ref.name}`
      : [],
  );
}

/** A missing or repeated change breaks its object's chain of versions. */
function expectEachChangeOnce(events: readonly FeedEvent[], acknowledged: readonly string[]): void {
  const objects = new Map<string, FeedObject | undefined>();
  const revisions = new Set<string>();
  let last = 0;
  for (const event of events) {
    if (event.type === "reset") objects.clear();
    if ("author" in event) {
      expect(event.revision).toBeGreaterThan(last);
      expect(event.before).toEqual(objects.get(JSON.stringify(event.ref)));
      expect(event.time).toBeDefined();
      revisions.add(String(event.revision));
    }
    if ("ref" in event) objects.set(JSON.stringify(event.ref), event.after);
    last = event.revision;
  }
  expect(events.flatMap((event) => (event.type === "reset" ? event.reason : []))).toEqual(["start", "restore"]);
  expect(acknowledged.filter((revision) => !revisions.has(revision))).toEqual([]);
}
