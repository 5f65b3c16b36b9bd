// Proves a relay's stream on a real NATS server: the settings that it refuses, what it says of lost messages, its lookups
// by filter, and its consumer.
import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openMessageStream } from "@keelson/adapters/nats";
import { createNodeClock } from "@keelson/adapters/node";
import { text } from "@keelson/base";
import { findNatsServer } from "@keelson/components";
import type { MessageStream } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { silentTelemetry } from "@keelson/sim";
import { connect, type NatsConnection, RetentionPolicy, type StreamAPI } from "nats";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { natsCommand } from "../../fixtures/feed/program.ts";
import { endProcess } from "../../harness/end-process.ts";
import { freePorts } from "../../harness/free-ports.ts";
import { reachable } from "./servers.ts";

const limits = "limits { max_request_batch: 100, duplicate_window: 2s }";

describe.skipIf(findNatsServer() === undefined).each(["", limits])("a relay's stream, in JetStream { %s }", (own) => {
  const directory = mkdtempSync(join(tmpdir(), "keelson-relay-stream-"));
  let server: ChildProcess;
  let admin: NatsConnection;
  let streams: StreamAPI;

  beforeAll(async () => {
    const [port = 0] = await freePorts(1);
    const config = join(directory, "nats.conf");
    writeFileSync(config, `jetstream { ${own} }`);
    server = spawn(findNatsServer() ?? "", [...natsCommand(port, directory).slice(1), `--config=${config}`], {
      stdio: "ignore",
    });
    await reachable(port);
    admin = await connect({ servers: `127.0.0.1:${port}` });
    ({ streams } = await admin.jetstreamManager());
  });

  afterAll(async () => {
    await admin.close();
    await endProcess(server, "SIGKILL", 1_000);
    rmSync(directory, { recursive: true, force: true });
  });

  function open(name: string): MessageStream {
    const access = { servers: [admin.getServer()], caFile: undefined, seedFile: undefined };
    const stream = openMessageStream({ telemetry: silentTelemetry, readFile: () => "" }, access, {
      service: "test",
      name,
    });
    onTestFinished(() => stream.close());
    return stream;
  }

  /** Each message's data is its sequence, padded to a length. */
  async function filled(name: string, subjects: readonly string[], length = 0): Promise<MessageStream> {
    const stream = open(name);
    await stream.ensure(`${name}.>`);
    for (const [i, subject] of subjects.entries()) {
      const message = { sequence: i + 1, id: `${i}`, subject: `${name}.${subject}`, headers: {} };
      await stream.append({ ...message, data: String(i + 1).padEnd(length) }, undefined);
    }
    return stream;
  }

  test.for([
    ["max_msgs_per_subject", { max_msgs_per_subject: 10 }],
    ["retention", { retention: RetentionPolicy.Interest }],
    ["no_ack", { no_ack: true }],
  ] as const)("is refused for its %s", async ([name, settings]) => {
    await streams.add({ name, subjects: [`${name}.>`], ...settings });
    const refusal = { code: "feed.other-stream", message: expect.stringContaining(`${name} must be`) as string };
    await expect(open(name).ensure(`${name}.>`)).rejects.toMatchObject(refusal);
  });

  test("is refused when it gets such a setting later", async () => {
    const stream = await filled("later", ["a"]);
    await streams.update("later", { max_msgs_per_subject: 10 });
    await expect(stream.extent()).rejects.toMatchObject({ code: "feed.other-stream" });
  });

  test("names the last message that it has lost, and finds the last one under a filter", async () => {
    const stream = await filled("lossy", ["a.x", "a.y", "b.x", "a.x", "b.y", "c.x"]);
    const found = await Promise.all(["a.>", "a.y", "b.>", "d.>"].map((filter) => stream.getLast(`lossy.${filter}`)));
    expect(found.map((payload) => payload && text(payload))).toEqual(["4", "2", "5", undefined]);
    expect((await stream.extent())?.lastMissing).toBe(0);
    for (const sequence of [1, 3, 6]) {
      await streams.deleteMessage("lossy", sequence, false);
      expect(await stream.extent()).toMatchObject({ lastSequence: 6, lastMissing: sequence });
    }
  });

  test("rejects a message that another relay has stored", async () => {
    const stream = await filled("twice", ["a"]);
    const again = { sequence: 1, id: "0", subject: "twice.a", headers: {}, data: "1" };
    await expect(stream.append(again, undefined)).rejects.toMatchObject({ code: "feed.conflict" });
  });

  test.for([
    ["many", 600, 0],
    ["large", 8, 900_000],
  ] as const)("is read in order over several requests (%s), and keeps no consumer", async ([name, count, length]) => {
    const stream = await filled(
      name,
      Array.from({ length: count }, () => "a"),
      length,
    );
    const scope = createScope("test", { clock: createNodeClock(), onFailure: () => undefined });
    const read: number[] = [];
    for await (const payloads of stream.read(2, scope)) {
      read.push(...payloads.map((payload) => Number(text(payload))));
      if (read.at(-1) === count) break;
    }
    expect(read).toEqual(Array.from({ length: count - 1 }, (_, i) => i + 2));
    await expect.poll(async () => (await streams.info(name)).state.consumer_count, { timeout: 20_000 }).toBe(0);
  });
});
