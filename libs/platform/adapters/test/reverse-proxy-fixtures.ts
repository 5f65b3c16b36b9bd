// Servers, relays and certificates for the tests of the reverse proxy. Each is closed when its test ends.
import "reflect-metadata";
import { webcrypto } from "node:crypto";
import type { AddressInfo, Server } from "node:net";
import { X509CertificateGenerator } from "@peculiar/x509";
import type { HttpListener, Passed, RelayListenOptions, RelayTarget, ServerCertificate } from "@keelson/ports";
import { onTestFinished } from "vitest";
import { createNodeHttpRelay } from "../src/reverse-proxy/reverse-proxy.ts";

/** Its address. */
export async function startServer(server: Server): Promise<string> {
  await new Promise<void>((resolve) => void server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

export type TestRelay = {
  readonly listener: HttpListener;
  /** The outcome of each request. */
  readonly told: readonly Passed[];
  /** Requests in flight. */
  readonly open: () => number;
};

/** A relay to one server. It answers 502 if that fails. */
export async function startRelay(
  address: string,
  certificateFor?: RelayListenOptions["certificateFor"],
  more: Partial<RelayTarget> = {},
): Promise<TestRelay> {
  const relay = createNodeHttpRelay();
  const to = { address, headers: {}, connectTimeoutMs: 5_000, answerTimeoutMs: 10_000, bodyBytesMax: 1_000, ...more };
  const told: Passed[] = [];
  let started = 0;
  const listener = await relay.listen(
    { address: "127.0.0.1:0", certificateFor, acceptsH2c: true, connectionsMax: 1_000 },
    async (exchange) => {
      started++;
      const passed = await exchange.pass(to);
      told.push(passed);
      exchange.answer(502, passed.kind);
    },
  );
  onTestFinished(async () => {
    await listener.close(0);
    relay.close();
  });
  return { listener, told, open: () => started - told.length };
}

export async function selfSigned(name: string): Promise<ServerCertificate> {
  const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const certificate = await X509CertificateGenerator.createSelfSigned({
    name: [{ CN: [name] }],
    signingAlgorithm: algorithm,
    keys: keys as never,
  });
  const key = Buffer.from(await webcrypto.subtle.exportKey("pkcs8", keys.privateKey)).toString("base64");
  return {
    certificate: certificate.toString("pem"),
    key: `-----BEGIN PRIVATE KEY-----\n${key}\n-----END PRIVATE KEY-----\n`,
  };
}
