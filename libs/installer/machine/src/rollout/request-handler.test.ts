// Proves that an agent takes requests only from the holder of the cluster CA's key, also after its ca.crt was changed, and
// only the package that was signed for.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { createNodeHttpClient, createNodeHttpServer } from "@keelson/adapters/http";
import { writeWhole } from "@keelson/adapters/whole-file";
import { utf8 } from "@keelson/base";
import { bundleOf, createCa, crossSign, issueCertificate, type KeyPair } from "@keelson/pki";
import { createSupervisor, type ProcessSpec } from "@keelson/supervisor";
import { expect, onTestFinished, test } from "vitest";
import { entriesOf } from "../host/empty-folders.ts";
import { machineFiles } from "../files.ts";
import { packagesFolder, releasesFolder } from "../releases/selection.ts";
import { callAgent, messageOfRequest, type Signer, stateIn } from "./agent-client.ts";
import { requestHandler } from "./request-handler.ts";
import { pinCas } from "./pinned-cas.ts";
import { digestHeader, digestOf, paths, signatureHeader, signClaim } from "./signed-requests.ts";

const machine = { name: "worker-1", address: "127.0.0.1", hasNode: true };
const change = { kind: "upgrade", version: "9.0.0", digests: {} };
const message = messageOfRequest({ order: { id: "1", direction: "forward", change } });
const notSigned = "the request is not signed";

const newCa = (): Promise<KeyPair> => createCa("kubernetes", Date.now());
const [ca, second, third] = await Promise.all([newCa(), newCa(), newCa()]);
const serving = await issueCertificate(ca, { commonName: "node", usage: ["server"], addresses: [machine.address] });

async function startAgent(...trustedAtFirst: readonly KeyPair[]) {
  const files = machineFiles(mkdtempSync(join(tmpdir(), "keelson-orders-")));
  const trust = (...cas: readonly KeyPair[]): void =>
    writeWhole(files.pki("ca.crt"), bundleOf(cas.map(({ certificate }) => certificate)), { sync: false });
  trust(ca, ...trustedAtFirst);
  writeWhole(files.settings, '{"format":1,"cluster":{}}', { sync: false });
  pinCas(files, serving.certificate);
  const specs = (["store", "apiserver", "scheduler"] as const).map((kind): ProcessSpec => ({
    name: kind,
    kind,
    command: "sleep",
    args: ["60"],
    env: { PATH: process.env["PATH"] ?? "" },
    address: "",
    logFile: join(files.root, `${kind}.log`),
    probe: { kind: "socket", path: join(files.root, "none") },
    metricsPort: undefined,
    stage: 0,
    isOnDemand: true,
  }));
  const supervisor = createSupervisor(specs, files.layout.processesFile);
  const listener = await createNodeHttpServer().listen(
    { address: `${machine.address}:0`, tls: { ...serving, ca: ca.certificate } },
    requestHandler({ files, supervisor, describe: () => expect.unreachable(), name: machine.name }),
  );
  onTestFinished(async () => {
    await listener.close(0);
    await supervisor.stop();
    rmSync(files.root, { recursive: true, force: true });
  });
  const port = Number(listener.address.split(":")[1]);
  const signer = ({ key }: KeyPair, crossSigned: readonly string[] = []): Signer => ({
    cas: ca.certificate,
    caKey: key,
    crossSigned,
    port,
  });
  const inspect = (by: KeyPair, crossSigned?: readonly string[]) =>
    callAgent(signer(by, crossSigned), machine, paths.inspect, message);
  return { files, supervisor, trust, signer, inspect, url: `https://${listener.address}` };
}

test("the CA's key is accepted, and the key of a certificate that it has issued is not", async () => {
  const { inspect } = await startAgent();
  expect(stateIn(await inspect(ca))).toMatchObject({ isDone: false, failing: [] });
  const admin = await issueCertificate(ca, {
    commonName: "admin",
    organizations: ["system:masters"],
    usage: ["client"],
  });
  await expect(inspect(admin, [admin.certificate])).rejects.toThrow(notSigned);
});

test("only the CA's key kills a process, only one that can lead, and not its restarted successor", async () => {
  const { signer, supervisor } = await startAgent();
  await supervisor.act("start", "apiserver");
  await supervisor.act("start", "store");
  const pids = () => supervisor.states().map(({ pid }) => pid);
  const [store, apiserver] = pids();
  const kill = (by: KeyPair, pid: unknown) => callAgent(signer(by), machine, paths.kill, messageOfRequest({ pid }));

  for (const stranger of [serving, second]) await expect(kill(stranger, store)).rejects.toThrow(notSigned);
  await expect(callAgent(signer(serving), machine, paths.processes, message)).rejects.toThrow(notSigned);
  for (const pid of [apiserver, undefined, `${store}`]) await expect(kill(ca, pid)).rejects.toThrow("no store member");
  expect(pids()).toEqual([store, apiserver]);

  await kill(ca, store);
  await expect.poll(() => supervisor.states()[0], { timeout: 30_000 }).toMatchObject({ alive: true, restarts: 1 });
  await expect(kill(ca, store)).rejects.toThrow("no store member");
});

test("a held process restarts when the hold is ended or runs out, and a store member is never held", async () => {
  const { signer, supervisor } = await startAgent();
  await supervisor.act("start", "store");
  await supervisor.act("start", "scheduler");
  const scheduler = () => supervisor.states()[1];
  const call = (path: string, body: object) => callAgent(signer(ca), machine, path, messageOfRequest(body));
  await expect(call(paths.kill, { pid: supervisor.states()[0]?.pid, holdMs: 1 })).rejects.toThrow("kept down");
  await expect(call(paths.kill, { pid: scheduler()?.pid, holdMs: 1e9 })).rejects.toThrow("kept down");

  await call(paths.kill, { pid: scheduler()?.pid, holdMs: 600_000 });
  await expect.poll(scheduler, { timeout: 30_000 }).toMatchObject({ alive: false });
  await sleep(700); // longer than the usual delay of a restart
  expect(scheduler()).toMatchObject({ alive: false, restarts: 0 });
  await call(paths.endHold, { name: "scheduler" });
  expect(scheduler()).toMatchObject({ alive: true, restarts: 1 });

  await call(paths.kill, { pid: scheduler()?.pid, holdMs: 1 });
  await expect.poll(scheduler, { timeout: 30_000 }).toMatchObject({ alive: true, restarts: 2 });
  await supervisor.act("stop", "scheduler");
  await call(paths.endHold, { name: "scheduler" });
  expect(scheduler()).toBeUndefined();
});

test("a CA that only appears in ca.crt is not accepted, before or after the pin", async () => {
  const { inspect, trust } = await startAgent(second);
  await expect(inspect(second, [second.certificate])).rejects.toThrow(notSigned);
  trust(third);
  await expect(inspect(third, [third.certificate])).rejects.toThrow(notSigned);
  trust(ca);
  await expect(inspect(ca)).resolves.toBeDefined();
});

test("a node's certificate cannot cross-sign a CA", async () => {
  const { inspect, trust } = await startAgent();
  trust(ca, second);
  const chain = [serving.certificate, await crossSign(serving, second.certificate)];
  await expect(inspect(second, chain)).rejects.toThrow(notSigned);
});

test("the pin follows two rotations, and then the old key counts for nothing even if its CA comes back", async () => {
  const { inspect, trust } = await startAgent();
  trust(third);
  const chain = [await crossSign(second, third.certificate), await crossSign(ca, second.certificate)];
  await expect(inspect(third, chain)).resolves.toBeDefined();
  trust(third, ca);
  await expect(inspect(ca, chain)).rejects.toThrow(notSigned);
});

test("a signature is valid once, for one machine, one path and one body", async () => {
  const { url } = await startAgent();
  const origin = createNodeHttpClient().origin(url, { ca: ca.certificate });
  onTestFinished(() => origin.close());
  const signed = async (claim: object): Promise<Record<string, string>> => {
    const { body } = await origin.request({ method: "POST", target: paths.challenge, body: utf8("") });
    const { challenge } = JSON.parse(Buffer.concat(await Array.fromAsync(body)).toString()) as { challenge: string };
    const whole = { machine: machine.name, challenge, path: paths.inspect, digest: message.digest, ...claim };
    return { [digestHeader]: message.digest, [signatureHeader]: signClaim(whole, ca.key) };
  };
  const send = async (headers: Record<string, string>, body = message.body ?? utf8("")): Promise<number> => {
    const response = await origin.request({ method: "POST", target: paths.inspect, headers, body });
    await Array.fromAsync(response.body);
    return response.status;
  };
  const headers = await signed({});
  expect([await send(headers), await send(headers), await send({})]).toEqual([200, 401, 401]);
  expect(await send(await signed({ machine: "worker-2" }))).toBe(401);
  expect(await send(await signed({ path: paths.prepare }))).toBe(401);
  expect(await send(await signed({}), utf8("{}"))).toBe(401);
});

test("the coordinator signs nothing for a machine that has another name", async () => {
  const { signer } = await startAgent();
  const call = callAgent(signer(ca), { ...machine, name: "cp-1" }, paths.inspect, message);
  await expect(call).rejects.toThrow("127.0.0.1 is worker-1");
});

test("a package that differs from its signed checksum leaves nothing behind", async () => {
  const { files, signer } = await startAgent();
  const content = { pieces: Readable.from([utf8("another")]), digest: digestOf(utf8("package")) };
  await expect(callAgent(signer(ca), machine, paths.package, content)).rejects.toThrow("does not have its checksum");
  expect([releasesFolder(files), packagesFolder(files)].flatMap(entriesOf)).toEqual([]);
});

test("what a machine says cannot control the terminal", () => {
  expect(stateIn({ version: "1\u001b[2J\n", failing: "all" })).toMatchObject({
    version: "1 [2J ",
    failing: ["unknown"],
  });
});
