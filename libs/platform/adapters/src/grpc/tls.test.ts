// Proves TLS of the gRPC adapters: server certificates are verified, client certificates are required where asked
// for and give the handler their common name, plain HTTP works beside gRPC for those who offer HTTP/1.1, and names,
// revocations and replaced certificates count for every new connection.
import "reflect-metadata";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { get } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  BasicConstraintsExtension,
  SubjectAlternativeNameExtension,
  X509Certificate,
  X509CertificateGenerator,
  X509CrlGenerator,
} from "@peculiar/x509";
import {
  type PlainHttpAnswer,
  RpcError,
  rpcStatus,
  unary,
  type RpcListener,
  type ServerTls,
  type TlsMaterial,
} from "@keelson/ports";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createGrpcJsClient } from "../grpc-js/client.ts";
import { textMethod } from "../../test/text-method.ts";
import { readRevocationList } from "../identity/revocation-list.ts";
import { createGrpcClient } from "./rpc-client.ts";
import { createGrpcServer } from "./rpc-server.ts";

const Name = textMethod("/test.Tls/Name");

const logger = { log: () => {}, with: () => logger };

const clients = { "@keelson/http2": createGrpcClient, "@grpc/grpc-js": createGrpcJsClient } as const;

describe.each(Object.entries(clients))("TLS with a client on %s", (_name, createClient) => {
  let server: TlsMaterial & { readonly ca: string };
  let client: TlsMaterial;
  let listener: RpcListener;

  beforeAll(async () => {
    const testCa = await createTestCa();
    server = await testCa.issue("server");
    client = await testCa.issue("alice");
    listener = await createGrpcServer({ logger }).listen(
      {
        address: "127.0.0.1:0",
        tls: { ...server, requireClientCertificate: true },
        maxRequestBytes: 1024,
        plainHttp: async (_method, target) => ({ status: 200, headers: {}, body: target }),
      },
      [unary(Name, async (_request, context) => context.peerCommonName ?? "nobody")],
    );
  });

  afterAll(() => listener.close(0));

  async function nameSeen(tls: Partial<TlsMaterial> | undefined, timeoutMs = 10_000): Promise<string> {
    const channel = createClient().connect(listener.address, tls);
    try {
      return await channel.unary(Name, "", { timeoutMs });
    } finally {
      channel.close();
    }
  }

  it("tells the handler the common name of the client's certificate", async () => {
    expect(await nameSeen(client)).toBe("alice");
  });

  it("verifies the server against the name it is given, and not at all only when told so", async () => {
    const channel = createClient().connect(listener.address, client, "elsewhere.example");
    await expect(channel.unary(Name, "", { timeoutMs: 10_000 })).rejects.toThrow(/elsewhere\.example/);
    channel.close();
    expect(await nameSeen({ ...client, ca: undefined, isUnverified: true })).toBe("alice");
  });

  it("refuses clients without a certificate, without TLS, and servers of another CA", async () => {
    const stranger = await (await createTestCa()).issue("alice");
    for (const tls of [{ ca: server.ca }, undefined, { ca: stranger.ca }, { ...stranger, ca: server.ca }]) {
      const error = await nameSeen(tls, 2_000).catch((thrown: unknown) => thrown);
      expect(error).toBeInstanceOf(RpcError);
      expect([rpcStatus.unavailable, rpcStatus.deadlineExceeded]).toContain((error as RpcError).status);
    }
  });

  it("answers plain HTTP to those who offer HTTP/1.1", async () => {
    const options = { ca: server.ca, cert: client.certificate, key: client.key, ALPNProtocols: ["h2", "http/1.1"] };
    const body = await new Promise<string>((resolve, reject) => {
      get(`https://${listener.address}/health`, options, (response) => {
        response.setEncoding("utf8").once("data", resolve);
      }).once("error", reject);
    });
    expect(body).toBe("/health");
  });
});

describe("names, revocations and replacement", () => {
  async function seen(listener: RpcListener, tls: Partial<TlsMaterial> | undefined): Promise<string> {
    const channel = createGrpcClient().connect(listener.address, tls);
    try {
      return await channel.unary(Name, "", { timeoutMs: 3_000 });
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      return "refused";
    } finally {
      channel.close();
    }
  }

  const listen = (tls: ServerTls): Promise<RpcListener> =>
    createGrpcServer({ logger }).listen({ address: "127.0.0.1:0", tls, maxRequestBytes: 1024 }, [
      unary(Name, async (_request, context) => context.peerCommonName ?? "nobody"),
    ]);

  it("refuses who has another name, is for another host, or was revoked", { timeout: 30_000 }, async () => {
    const testCa = await createTestCa();
    const [server, alice, bob] = await Promise.all(["server", "alice", "bob"].map((name) => testCa.issue(name)));
    if (server === undefined || alice === undefined || bob === undefined) throw new Error("no certificates");
    const cases: readonly [Partial<ServerTls>, alice: string, bob: string][] = [
      [{}, "alice", "bob"],
      [{ allowedCommonNames: ["carol", "bob"] }, "refused", "bob"],
      [{ allowedHostnames: ["192.0.2.1", "alice.test"] }, "alice", "refused"],
      [{ allowedHostnames: ["127.0.0.1"] }, "alice", "bob"],
      [{ revoked: new Set(read(await testCa.revoke(alice.certificate, "pem"))) }, "refused", "bob"],
      [{ revoked: new Set(read(await testCa.revoke(bob.certificate, "der"))) }, "alice", "refused"],
    ];
    for (const [extra, wantedAlice, wantedBob] of cases) {
      const listener = await listen({ ...server, requireClientCertificate: true, ...extra });
      expect([await seen(listener, alice), await seen(listener, bob)]).toEqual([wantedAlice, wantedBob]);
      await listener.close(0);
    }
  });

  it("takes clients with and without TLS on one port", async () => {
    const testCa = await createTestCa();
    const [server, alice] = [await testCa.issue("server"), await testCa.issue("alice")];
    const tls = { ...server, requireClientCertificate: true };
    const plainHttp = async (): Promise<PlainHttpAnswer> => ({ status: 200, headers: {}, body: "well" });
    const options = { address: "127.0.0.1:0", tls, alsoPlain: true, maxRequestBytes: 1024, plainHttp };
    const listener = await createGrpcServer({ logger }).listen(options, [
      unary(Name, async (_request, context) => context.peerCommonName ?? "nobody"),
    ]);
    expect(await seen(listener, alice)).toBe("alice");
    expect(await seen(listener, { ca: server.ca })).toBe("refused");
    expect(await seen(listener, undefined)).toBe("nobody");
    expect(await (await fetch(`http://${listener.address}/health`)).text()).toBe("well");
    expect(listener.traffic?.().receivedBytes).toBeGreaterThan(1_000);
    await listener.close(0);
  });

  it("shows a new certificate to who connects after the change, and lets calls on old connections go on", async () => {
    const [first, second] = [await createTestCa(), await createTestCa()];
    let material = await first.issue("server");
    let change = (): void => {};
    const tls: ServerTls = {
      requireClientCertificate: true,
      get certificate() {
        return material.certificate;
      },
      get key() {
        return material.key;
      },
      get ca() {
        return material.ca;
      },
      onChange: (callback) => {
        change = callback;
        return () => {};
      },
    };
    const listener = await listen(tls);
    const old = await first.issue("alice");
    const channel = createGrpcClient().connect(listener.address, old);
    expect(await channel.unary(Name, "", { timeoutMs: 3_000 })).toBe("alice");
    const before = material;
    material = { ...(await second.issue("server")), key: before.key };
    expect(() => change()).toThrow(/key values mismatch/i);
    material = await second.issue("server");
    change();
    expect(await channel.unary(Name, "", { timeoutMs: 3_000 })).toBe("alice");
    expect(await seen(listener, old)).toBe("refused");
    expect(await seen(listener, await second.issue("bob"))).toBe("bob");
    channel.close();
    await listener.close(0);
  });

  it("says in one line that certificate and key do not belong together", async () => {
    const testCa = await createTestCa();
    const [one, other] = [await testCa.issue("one"), await testCa.issue("other")];
    const tls = { ...one, key: other.key, requireClientCertificate: true };
    await expect(listen(tls)).rejects.toMatchObject({ code: "net.bad-certificate" });
  });
});

/** The serial numbers of a list, by way of a file. */
function read(list: string | Uint8Array): readonly string[] {
  const directory = mkdtempSync(join(tmpdir(), "keelson-crl-"));
  try {
    const path = join(directory, "list");
    expect(readRevocationList(path)).toBeUndefined();
    writeFileSync(path, "no list");
    expect(() => readRevocationList(path)).toThrow(`${path} is no list of revoked certificates`);
    writeFileSync(path, list);
    return readRevocationList(path) ?? [];
  } finally {
    rmSync(directory, { recursive: true });
  }
}

type TestCa = {
  issue(commonName: string): Promise<TlsMaterial & { readonly ca: string }>;
  /** A revocation list with one certificate, whose time is over. */
  revoke(certificate: string, form: "pem" | "der"): Promise<string | Uint8Array>;
};

const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } as const;
const usages = ["sign", "verify"] as const;

async function createTestCa(): Promise<TestCa> {
  const keys = await crypto.subtle.generateKey(algorithm, true, [...usages]);
  const validity = { notBefore: new Date(Date.now() - 3_600_000), notAfter: new Date(Date.now() + 3_600_000) };
  const root = await X509CertificateGenerator.createSelfSigned({
    name: "CN=test authority",
    keys,
    signingAlgorithm: algorithm,
    extensions: [new BasicConstraintsExtension(true)],
    ...validity,
  });
  return {
    revoke: async (certificate, form) => {
      const list = await X509CrlGenerator.create({
        issuer: root.subject,
        thisUpdate: validity.notBefore,
        nextUpdate: new Date(Date.now() - 60_000),
        signingAlgorithm: algorithm,
        signingKey: keys.privateKey,
        entries: [{ serialNumber: new X509Certificate(certificate).serialNumber }],
      });
      if (form === "der") return new Uint8Array(list.rawData);
      // As Windows' editors save it.
      return `\uFEFF${list
        .toString("pem")
        .replace(/(BEGIN|END) CRL/g, "$1 X509 CRL")
        .replaceAll("\n", "\r\n")}`;
    },
    issue: async (commonName) => {
      const own = await crypto.subtle.generateKey(algorithm, true, [...usages]);
      const certificate = await X509CertificateGenerator.create({
        subject: `CN=${commonName}`,
        issuer: root.subject,
        publicKey: own.publicKey,
        signingKey: keys.privateKey,
        signingAlgorithm: algorithm,
        extensions: [
          new SubjectAlternativeNameExtension([
            { type: "ip", value: "127.0.0.1" },
            { type: "dns", value: `${commonName}.test` },
          ]),
        ],
        ...validity,
      });
      const key = Buffer.from(await crypto.subtle.exportKey("pkcs8", own.privateKey)).toString("base64");
      const lines = key.match(/.{1,64}/g)?.join("\n") ?? "";
      return {
        certificate: certificate.toString("pem"),
        key: `-----BEGIN PRIVATE KEY-----\n${lines}\n-----END PRIVATE KEY-----\n`,
        ca: root.toString("pem"),
      };
    },
  };
}
