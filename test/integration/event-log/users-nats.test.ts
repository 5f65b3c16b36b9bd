// Proves the event log on a NATS server that its user has configured: each way to log in, a rejection in the status, a
// limited account, a stream of the user's, and two stores on one account.
import { spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createNodeClock, createNodeEntropy, openEventBus } from "@keelson/adapters";
import { must, text, utf8 } from "@keelson/base";
import { findNatsServer } from "@keelson/components";
import { createFollower, createStoreRepairSource } from "@keelson/eventlog-loops";
import { createCa, issueCertificate } from "@keelson/pki";
import type { EventBus, Logger } from "@keelson/ports";
import { createScope, type EventLogAccess } from "@keelson/process";
import { silentTelemetry } from "@keelson/sim";
import { type ProcessSpec, type ProcessState, reportOf } from "@keelson/supervisor";
import { etcdserverpb } from "@keelson/wire";
import { connect, nkeys } from "nats";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { endProcess } from "../../harness/end-process.ts";
import { freePorts } from "../../harness/free-ports.ts";
import { type Flags, loopbackUrls, StoreMembers } from "../../harness/store-members.ts";
import { reachable } from "./servers.ts";

const binary = findNatsServer() ?? "";
const directory = mkdtempSync(join(tmpdir(), "keelson-users-nats-"));
const patience = { timeout: 20_000 };
afterAll(() => rmSync(directory, { recursive: true, force: true }));

describe.skipIf(binary === "")("logging in", () => {
  test.each([
    ["a password", 'user: ann, password: "p@ss/,word"', "ann:p%40ss%2F%2Cword"],
    ["a token", 'token: "t0ken"', "t0ken"],
  ])("with %s in the URL", async (_what, authorization, login) => {
    const address = await startNats(`authorization { ${authorization} }`);
    const lines: string[] = [];
    const wrong = open({ servers: [`nats://${login}x@${address}`] }, lines);
    const right = open({ servers: [`nats://${login}@${address}`] });
    await expect.poll(() => wrong.problem, patience).toMatch(/Authorization Violation/);
    await expect.poll(() => right.connected, patience).toBe(true);
    expect(lines).toEqual([`cannot connect to NATS at ${address}: 'Authorization Violation'`]);
  });

  test("with a credentials file, which may be replaced", async () => {
    const { config, credentials } = operatorMode();
    const credentialsFile = file("user.creds", operatorMode().credentials);
    const bus = open({ servers: [await startNats(config)], credentialsFile });
    await expect.poll(() => bus.problem, patience).toMatch(/Authorization Violation/);
    file("user.creds", credentials.replaceAll("\n", "\r\n"));
    await expect.poll(() => [bus.connected, bus.problem], patience).toEqual([true, undefined]);
  });

  test("with a client certificate", async () => {
    const ca = await createCa("ca");
    const names = { commonName: "nats", dnsNames: ["localhost"], addresses: ["127.0.0.1"] };
    const leaf = await issueCertificate(ca, { ...names, usage: ["server", "client"] });
    const caFile = file("ca.crt", ca.certificate);
    const certFile = file("tls.crt", leaf.certificate);
    const keyFile = file("tls.key", leaf.key);
    const servers = [
      await startNats(`tls { cert_file: "${certFile}", key_file: "${keyFile}", ca_file: "${caFile}", verify: true }`),
    ];
    const without = open({ servers, caFile });
    const bus = open({ servers, caFile, certFile, keyFile });
    await expect.poll(() => bus.connected, patience).toBe(true);
    await expect.poll(() => without.problem, patience).toMatch(/certificate/);
    expect(() => open({ servers, certFile })).toThrow(/both a certificate file and a key file/);
    expect(() => open({ servers, certFile: caFile, keyFile })).toThrow(/not a certificate and its key/);
    expect(() => open({ servers, credentialsFile: keyFile })).toThrow(/not a NATS credentials file/);
  });

  test("a denied subscription is a problem, and tls:// never falls back to plain text", async () => {
    const user = '{ user: a, password: b, permissions { subscribe: "other" } }';
    const address = await startNats(`authorization { users: [${user}] }`);
    const secure = open({ servers: [`tls://a:b@${address}`] });
    const bus = open({ servers: [`a:b@${address}`] });
    bus.subscribe("ev.live.>", () => undefined);
    await expect.poll(() => bus.problem, patience).toBe("NATS denies this user the subscription to ev.live.>");
    await expect.poll(() => secure.problem, patience).toMatch(/does not offer TLS/);
  });
});

test.skipIf(binary === "")("three stores with one cluster ID share an account of 1 GB with its user", async () => {
  const account = "A { jetstream { max_file: 1GB }, users: [{ user: a, password: b }] }";
  const address = await startNats(`jetstream { store_dir: "${directory}" }\naccounts { ${account} }`);
  const user = await connect({ servers: address, user: "a", pass: "b" });
  onTestFinished(() => user.close());
  const { streams } = await user.jetstreamManager();
  await streams.add({ name: "EVLOG", subjects: ["orders.>"] });
  await user.jetstream().publish("orders.new", utf8("one"));

  const url = `nats://a:b@${address}`;
  const [red, green, blue] = await Promise.all([startStore(url), startStore(url), startStore(url, "blue")]);
  expect(red.clusterId).toBe(green.clusterId);
  for (const [name, store] of Object.entries({ red, green, blue })) {
    await store.put(name);
    await expect.poll(() => store.seen, patience).toEqual([name]);
  }
  await expect.poll(red.errors, patience).toEqual([expect.stringMatching(/^event log: .* Keelson did not create/)]);
  expect(await red.warnings()).toEqual((await red.errors()).map((error) => `store: ${error}`));
  expect((await streams.info("EVLOG")).state.messages).toBe(1);

  await expect
    .poll(() => streams.info("EVLOG_blue"), patience)
    .toMatchObject({ config: { subjects: ["blue.ev.*.>"], max_bytes: 256 * 1024 ** 2 }, state: { messages: 1 } });
  const replayed: number[] = [];
  const everything = { stream: "EVLOG", filterSubject: "ev.*.>", startSequence: 1 };
  await expect
    .poll(() => blue.bus.replay(everything, (one) => replayed.push(one.streamSequence)), patience)
    .toBeDefined();
  await expect.poll(() => replayed, patience).toContain(1);
  expect(await blue.errors()).toEqual([]);

  await streams.delete("EVLOG");
  await expect
    .poll(async () => [...(await red.errors()), ...(await green.errors())], patience)
    .toEqual([expect.stringContaining("belongs to another store")]);
  for (const { source } of [red, green, blue]) await expect.poll(source, patience).toBe("live");
});

function file(name: string, content: string): string {
  writeFileSync(join(directory, name), content, { mode: 0o600 });
  return join(directory, name);
}

/** Returns the server's address. */
async function startNats(config: string): Promise<string> {
  const [port = 0] = await freePorts(1);
  const address = `127.0.0.1:${port}`;
  const server = spawn(binary, ["-c", file(`${port}.conf`, `listen: ${address}\n${config}\n`)], { stdio: "ignore" });
  onTestFinished(() => endProcess(server, "SIGKILL", 1_000));
  await reachable(port);
  return address;
}

/** `lines` gets the messages that are logged. */
function open(access: Partial<EventLogAccess>, lines: string[] = []): EventBus {
  const logger: Logger = { log: (_level, message) => void lines.push(message), with: () => logger };
  const world = { telemetry: { logger }, readFile: (path: string) => readFileSync(path, "utf8") };
  const flags = { servers: [], caFile: undefined, seedFile: undefined, ...access };
  const bus = must(openEventBus(world, flags, "test"), "servers are given");
  onTestFinished(() => bus.close());
  return bus;
}

/** Starts a store of one member, always under the same name and peer URL, and a follower that is live on its log. */
async function startStore(url: string, prefix?: string) {
  const [client = 0, peer = 0, metricsPort = 0] = await freePorts(3);
  const members = new StoreMembers({
    directory: mkdtempSync(join(directory, "store-")),
    token: "same",
    urlsOf: () => ({ ...loopbackUrls([client, peer, metricsPort]), advertisedPeer: "http://127.0.0.1:22099" }),
  });
  onTestFinished(() => members.stop());
  const flags: Flags = { "event-log-servers": url, ...(prefix === undefined ? {} : { "event-log-prefix": prefix }) };
  members.spawn(1, { cluster: [1], flags });
  await members.ready([1], 60_000);
  const channel = members.channel(1);
  const clock = createNodeClock();
  const seen: string[] = [];
  const scope = createScope("test", { clock, onFailure: (_path, error) => void seen.push(String(error)) });
  onTestFinished(() => scope.stop());
  const bus = open({ servers: [url], prefix });
  const follower = createFollower({
    clock,
    scope,
    bus,
    entropy: createNodeEntropy(),
    telemetry: silentTelemetry,
    replay: true,
    repair: createStoreRepairSource({ rotation: () => () => channel }),
    snapshot: () => Promise.resolve(1),
    deliver: ({ events }) => seen.push(...events.map(({ value }) => text(value))),
  });
  await follower.start();
  await expect.poll(() => bus.connected && follower.status().source, patience).toBe("live");
  const status = () => channel.unary(etcdserverpb.Maintenance.Status, {});
  const state = { name: "store", kind: "store", alive: true } as ProcessState;
  return {
    bus,
    seen,
    source: () => follower.status().source,
    clusterId: (await status()).header?.clusterId,
    put: (value: string) =>
      channel.unary(etcdserverpb.KV.Put, { key: utf8("/registry/secrets/a/b"), value: utf8(value) }),
    errors: async () => (await status()).errors,
    warnings: async () => (await reportOf(state, { host: "127.0.0.1", metricsPort } as ProcessSpec)).warnings,
  };
}

type KeyPair = { getPublicKey(): string; getSeed(): Uint8Array; sign(data: Uint8Array): Uint8Array };

/** A server's configuration with a new operator and one account, and the credentials file of a user of that account. */
function operatorMode(): { readonly config: string; readonly credentials: string } {
  const keys = nkeys as Record<"createOperator" | "createAccount" | "createUser", () => KeyPair>;
  const operator = keys.createOperator();
  const account = keys.createAccount();
  const user = keys.createUser();
  const unlimited = { subs: -1, data: -1, payload: -1 };
  const accountJwt = signJwt(operator, account, { type: "account", limits: { ...unlimited, conn: -1 } });
  const block = (label: string, body: string): string =>
    `-----BEGIN ${label}-----\n${body}\n------END ${label}------\n`;
  return {
    config: [
      `operator: "${signJwt(operator, operator, { type: "operator" })}"`,
      "resolver: MEMORY",
      `resolver_preload { ${account.getPublicKey()}: "${accountJwt}" }`,
    ].join("\n"),
    credentials:
      block("NATS USER JWT", signJwt(account, user, { type: "user", ...unlimited })) +
      block("USER NKEY SEED", text(user.getSeed())),
  };
}

function signJwt(issuer: KeyPair, subject: KeyPair, nats: object): string {
  const claims = { iss: issuer.getPublicKey(), sub: subject.getPublicKey(), iat: 1, nats: { ...nats, version: 2 } };
  const signed = [{ typ: "JWT", alg: "ed25519-nkey" }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  return `${signed}.${Buffer.from(issuer.sign(utf8(signed))).toString("base64url")}`;
}
