// Service account tokens from an external signer, which runs here as a gRPC server on a Unix socket.
import { generateKeyPairSync, sign } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createGrpcServer } from "@keelson/adapters";
import { createGrpcJsClient } from "@keelson/adapters/grpc-js";
import { createJwtKeys } from "@keelson/adapters/tokens";
import { unary } from "@keelson/ports";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { ExternalJWTSigner } from "@keelson/wire/external";
import { expect, it, onTestFinished, vi } from "vitest";
import { connectSigner } from "../../../services/apiserver/src/auth/external-signer.ts";
import { testWorld } from "../../../services/apiserver/src/testing/test-server.ts";
import { startWith } from "./api-fixtures.ts";

const claims = { iss: "cluster", sub: "a" };

function newKey(keyId: string, excludeFromOidcDiscovery = false) {
  const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  return { keyId, key: publicKey.export({ type: "spki", format: "der" }), excludeFromOidcDiscovery, privateKey };
}

async function startSigner() {
  const first = newKey("first");
  const signer = { keys: [first], current: first, header: {}, seconds: 7_200, fetches: 0 };
  const directory = mkdtempSync(join(tmpdir(), "signer-"));
  const address = `unix:${join(directory, "socket")}`;
  const listen = () =>
    createGrpcServer(silentTelemetry).listen({ address, tls: undefined, maxRequestBytes: 65_536 }, [
      unary(ExternalJWTSigner.Metadata, async () => ({ maxTokenExpirationSeconds: signer.seconds })),
      unary(ExternalJWTSigner.FetchKeys, async () => {
        signer.fetches++;
        return { keys: signer.keys, refreshHintSeconds: 60 };
      }),
      unary(ExternalJWTSigner.Sign, async (request) => {
        const fields = { alg: "ES256", typ: "JWT", kid: signer.current.keyId, ...signer.header };
        const header = Buffer.from(JSON.stringify(fields)).toString("base64url");
        const key = { key: signer.current.privateKey, dsaEncoding: "ieee-p1363" } as const;
        return {
          header,
          signature: sign("sha256", Buffer.from(`${header}.${request.claims}`), key).toString("base64url"),
        };
      }),
    ]);
  let listener = await listen();
  const restart = async (meanwhile: () => Promise<void>): Promise<void> => {
    await listener.close(0);
    await meanwhile();
    listener = await listen();
  };
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const { scope, telemetry } = testWorld(clock);
  const channel = createGrpcJsClient().connect(address, undefined);
  onTestFinished(async () => {
    channel.close();
    await listener.close(0);
    rmSync(directory, { recursive: true });
  });
  const parts = {
    channel,
    clock,
    scope,
    logger: telemetry.logger,
    parse: (pem: string) => createJwtKeys(undefined, [pem]),
  };
  const connect = (tokenSecondsMax = 2 ** 32) => connectSigner(parts, { issuers: ["cluster"], tokenSecondsMax });
  return { signer, clock, connect, restart };
}

it("an external signer signs tokens, and every server follows the rotation of its keys", async () => {
  const { signer, clock, connect } = await startSigner();
  const { tokenKeys: one } = await connect();
  const { tokenKeys: other } = await connect();
  const oldToken = await one.sign(claims);
  expect(await other.verify(oldToken)).toEqual(claims);
  const second = newKey("second");
  signer.keys = [{ ...signer.current, excludeFromOidcDiscovery: true }, second];
  signer.current = second;
  expect(await other.verify(await one.sign(claims))).toEqual(claims);
  expect(await other.verify(oldToken)).toEqual(claims);
  expect(await other.jwks()).toMatchObject({ keys: [{ kid: "second", alg: "ES256", kty: "EC" }] });
  signer.keys = [second];
  await clock.advance(60_000);
  await vi.waitFor(async () => expect(await other.verify(oldToken)).toBeUndefined(), { timeout: 30_000 });
  expect(await other.verify("not a token")).toBeUndefined();
});

it("tokens with unknown keys cause at most one fetch a second", async () => {
  const { signer, clock, connect } = await startSigner();
  const { tokenKeys } = await connect();
  const present = (kid: string) =>
    tokenKeys.verify(
      [{ kid }, claims, {}].map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join("."),
    );
  for (const kid of ["a", "b", "c"]) await present(kid);
  expect(signer.fetches).toBe(2);
  await clock.advance(1_000);
  await present("d");
  expect(signer.fetches).toBe(3);
});

it("a token is not handed out with a wrong header, a wrong signature or an unpublished key", async () => {
  const { signer, connect } = await startSigner();
  const excluded = newKey("excluded", true);
  signer.keys.push(excluded);
  const { tokenKeys } = await connect();
  for (const header of [{ alg: "none" }, { typ: "x" }, { kid: "" }, { jku: "x" }]) {
    signer.header = header;
    await expect(tokenKeys.sign(claims)).rejects.toThrow("must return a header");
  }
  signer.header = {};
  for (const key of [excluded, newKey("first"), newKey("unknown")]) {
    signer.current = key;
    await expect(tokenKeys.sign(claims)).rejects.toThrow("none of its keys");
  }
});

it("the API server accepts a token that the signer has signed", async () => {
  const { connect } = await startSigner();
  const test = await startWith({ world: { tokenKeys: (await connect()).tokenKeys } });
  const accounts = "/api/v1/namespaces/default/serviceaccounts";
  await test.create(accounts, { metadata: { name: "a" } });
  const { token } = (await test.create(`${accounts}/a/token`, { spec: {} }))["status"] as { token: string };
  const codeWith = async (bearer: string) =>
    (await test.send({ path: "/api", user: null, headers: { authorization: `Bearer ${bearer}` } })).code;
  expect([await codeWith(token), await codeWith(token.slice(0, -4))]).toEqual([200, 401]);
});

it("a Secret that gets no token is created with a warning", async () => {
  const test = await startWith({ flags: ["--service-account-signing-endpoint=/signer.sock"] });
  const metadata = { name: "s", annotations: { "kubernetes.io/service-account.name": "default" } };
  const body = { metadata, type: "kubernetes.io/service-account-token" };
  const { code, headers } = await test.send({ method: "POST", path: "/api/v1/namespaces/default/secrets", body });
  expect([code, String(headers["warning"])]).toEqual([201, expect.stringContaining("this Secret gets no token")]);
});

it("the signer limits the lifetime of tokens", async () => {
  const { signer, connect } = await startSigner();
  expect(await connect()).toMatchObject({ tokenSecondsMax: 7_200 });
  expect(await connect(3_600)).toMatchObject({ tokenSecondsMax: 3_600 });
  await expect(connect(7_201)).rejects.toThrow("--service-account-max-token-expiration");
  signer.seconds = 599;
  await expect(connect()).rejects.toThrow("600 are needed");
});

it("a token waits for a signer that restarts, but not for ever", async () => {
  const { clock, connect, restart } = await startSigner();
  const { tokenKeys } = await connect();
  let outcome: string | undefined;
  const request = (): void => {
    outcome = undefined;
    void tokenKeys.sign(claims).then(
      () => (outcome = "signed"),
      (error: Error) => (outcome = error.message),
    );
  };
  /** A failed connection takes real time. */
  const pass = async (ms: number): Promise<void> => {
    for (const endMs = clock.monoMs() + ms; clock.monoMs() < endMs; await sleep(2)) await clock.advance(50);
  };
  const settled = () => expect.poll(() => clock.advance(50).then(() => outcome), { interval: 5, timeout: 20_000 });
  await restart(() => (request(), pass(2_000)));
  await settled().toBe("signed");
  await restart(() => (request(), settled().toContain("the external signer failed")));
});
