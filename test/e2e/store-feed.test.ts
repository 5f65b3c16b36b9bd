// Proves the relay from a standalone store to a stock NATS server: what a consumer of one prefix gets, that two relays
// store each change once through kills, and that a stream of another purpose is left alone.
import { join } from "node:path";
import { utf8 } from "@keelson/base";
import { api, connect, type StoreClient } from "@keelson/client";
import { connect as connectToNats, type JetStreamManager } from "nats";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { keelsonCommand, natsCommand, Program } from "../fixtures/feed/program.ts";
import { freePorts } from "../harness/free-ports.ts";
import { eventually, keelson, onPath } from "./local-cluster.ts";
import { StoreProcesses } from "./store-processes.ts";

type Message = { readonly subject: string; readonly data: { type: string; revision: number; cursor: string } };

describe.skipIf(!onPath("nats-server"))(
  "the relay of a store (skipped without nats-server)",
  { timeout: 120_000 },
  () => {
    let processes: StoreProcesses;
    let store: StoreClient;
    let source: string[];

    beforeAll(async () => {
      processes = await StoreProcesses.start({ members: [1] });
      const { endpoints } = processes;
      const setup = connect({ endpoints });
      await setup.call(api.Auth.RoleAdd, { name: "root" });
      for (const name of ["root", "ada"]) {
        await setup.call(api.Auth.UserAdd, { name, password: "secret" });
        await setup.call(api.Auth.UserGrantRole, { user: name, role: "root" });
      }
      await setup.call(api.Auth.AuthEnable, {});
      setup.close();
      store = connect({ endpoints, user: "ada", password: "secret" });
      source = [`--endpoints=${endpoints.join()}`, "--user=root:secret"];
    }, 90_000);

    afterAll(async () => {
      store.close();
      await processes.stop();
    });

    async function startNats() {
      const [port = 0] = await freePorts(1);
      const server = new Program(natsCommand(port, join(processes.directory, `nats-${port}`)));
      const options = { servers: `127.0.0.1:${port}`, reconnectTimeWait: 100, maxReconnectAttempts: -1 };
      const client = await eventually("NATS", () => connectToNats(options));
      onTestFinished(() => client.close());
      const { streams } = await client.jetstreamManager();
      return { server, streams, relayWords: ["relay", `--nats-servers=127.0.0.1:${port}`, ...source] };
    }

    test("a consumer of a prefix gets each change with its author: from a transaction, binary, or too large", async () => {
      const { streams, relayWords } = await startNats();
      await store.put("/shop/old", "größer");
      const prefixes = "--prefixes=/shop/,/stock/,/registry/";
      const relay = new Program([...keelsonCommand, ...relayWords, prefixes, "--subject-prefix=acme.db"]);
      await firstMessages(streams, 3);
      const puts = ["/stock/a.b/1", "/other/1", "/shop/1"].map((key) => ({
        key: utf8(key),
        value: Uint8Array.of(255),
      }));
      await store.call(api.KV.Txn, { success: puts.map((requestPut) => ({ requestPut })) });
      await store.put("/shop/large", "x".repeat(1_200_000));
      await store.put("/shop/large", "small");
      await store.delete("/shop/old");
      await store.put("/registry/secrets/a/b", "hunter2");
      const all = await firstMessages(streams, 13);
      // Each of the two large events is preceded by its two parts.
      const isPart = ({ subject }: Message): boolean => subject.startsWith("acme.db.parts.keys.shop.");
      expect(all.flatMap((message, index) => (isPart(message) ? [index] : []))).toEqual([5, 6, 8, 9]);
      const messages = all.filter((message) => !isPart(message));
      const byAda = { author: { user: "ada" }, time: expect.any(String) };
      expect(messages, relay.err).toMatchObject([
        { subject: "acme.db.control.reset", specversion: "1.0", type: "io.keelson.feed.reset" },
        { subject: "acme.db.keys.shop.snapshot", data: { key: "/shop/old", after: { value: "größer" } } },
        { subject: "acme.db.control.synced" },
        { subject: "acme.db.keys.shop.create", data: { ...byAda, key: "/shop/1", hasMore: true } },
        { subject: "acme.db.keys.stock.a%2Eb.create", data: { ...byAda, after: { valueBase64: "/w==" } } },
        { subject: "acme.db.keys.shop.create", data: { ...byAda, key: "/shop/large", omitted: ["after"] } },
        { subject: "acme.db.keys.shop.update", data: { omitted: ["before"], after: { value: "small" } } },
        { subject: "acme.db.keys.shop.delete", data: { ...byAda, before: { value: "größer" } } },
        { data: { after: { isHidden: true } } },
      ]);
      expect(JSON.stringify(all)).not.toContain("hunter2");

      const resume = async (): Promise<unknown> => {
        const { out } = await keelson(
          "feed",
          ...source,
          prefixes,
          "--no-follow",
          `--cursor=${messages[3]?.data.cursor}`,
        );
        return JSON.parse(out.split("\n", 1).join(""));
      };
      expect(await resume()).toEqual(messages[4]?.data);
      await store.call(api.KV.Compact, { revision: await store.put("/other/2", "") });
      expect(await resume()).toMatchObject({ type: "reset", reason: "gap" });
    });

    test("two relays store each change once while one of them and NATS are killed", async () => {
      const { server, streams, relayWords } = await startNats();
      const relays = [1, 2].map(() => new Program([...keelsonCommand, ...relayWords, "--prefixes=/count/"]));
      await eventually("both relays", async () => relays.every(({ err }) => err.includes("relaying")), 60_000);
      const revisions: number[] = [];
      for (let i = 0; i < 200; i++) {
        if (i === 70) await server.kill();
        if (i === 90) server.start();
        if (i === 100) await firstMessages(streams, 100);
        if (i === 150) await relays[0]?.kill();
        revisions.push(await store.put(`/count/${i % 7}`, String(i)));
      }
      expect((await firstMessages(streams, 202)).slice(2).map(({ data }) => data.revision)).toEqual(revisions);
    });

    test("a stream of another purpose is left alone", async () => {
      const { streams, relayWords } = await startNats();
      const { config } = await streams.add({ name: "KEELSON", subjects: ["orders.>"] });
      expect(await keelson(...relayWords)).toMatchObject({
        code: 1,
        err: expect.stringContaining("feed.other-stream"),
      });
      expect((await streams.info("KEELSON")).config).toEqual(config);
    });
  },
);

/** Waits for the stream's first messages, and returns their CloudEvents with the NATS subject. */
async function firstMessages(streams: JetStreamManager["streams"], count: number): Promise<Message[]> {
  const messages: Message[] = [];
  for (let seq = 1; seq <= count; seq++) {
    const message = await eventually(`message ${seq}`, () => streams.getMessage("KEELSON", { seq }), 50_000);
    const event = message.json<Message & { readonly id: string }>();
    expect(message.header.get("Nats-Msg-Id")).toBe(event.id);
    messages.push({ ...event, subject: message.subject });
  }
  return messages;
}
