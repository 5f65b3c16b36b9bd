// Certificates of Ingresses, and backends that speak TLS or gRPC.
import { once } from "node:events";
import { createServer } from "node:https";
import * as grpc from "@grpc/grpc-js";
import type { Context, Scenario } from "../../scenario.ts";
import {
  briefOf,
  certificateFor,
  createIngress,
  createTlsSecret,
  hostOf,
  namedServices,
  routeTo,
  rule,
  secretData,
  synced,
} from "./support/ingress.ts";
import { expose, hostAddress, listen } from "./support/servers.ts";
import { each } from "./support/settle.ts";

async function secured(
  t: Context,
  secretName: string,
  annotations: Readonly<Record<string, string>> = {},
): Promise<void> {
  await createIngress(
    t,
    "web",
    { rules: [rule(hostOf(t), ["/", "web"])], tls: [{ hosts: [hostOf(t)], secretName }] },
    annotations,
  );
}

const text = {
  serialize: (value: string): Buffer => Buffer.from(value),
  deserialize: (bytes: Buffer): string => bytes.toString(),
};

/** A grpc-js client that reaches a grpc-js server through the ingress. Messages are plain text. */
async function grpcClient(t: Context, protocol: "GRPC" | "GRPCS"): Promise<grpc.Client> {
  const pair = await certificateFor("web", hostOf(t));
  const server = new grpc.Server();
  const unary: grpc.handleUnaryCall<string, string> = ({ request, metadata }, respond) => {
    const trailers = new grpc.Metadata();
    trailers.set("seen", metadata.get("token").join());
    if (request === "fail") respond({ code: grpc.status.NOT_FOUND, details: "no such thing", metadata: trailers });
    else respond(null, request.toUpperCase(), trailers);
  };
  const chat: grpc.handleBidiStreamingCall<string, string> = (call) =>
    void call
      .on("data", (message: string) =>
        message === "crash" ? server.forceShutdown() : call.write(message.toUpperCase()),
      )
      .on("end", () => call.end());
  server.register("/parity.Echo/Unary", unary, text.serialize, text.deserialize, "unary");
  server.register("/parity.Echo/Chat", chat, text.serialize, text.deserialize, "bidi");
  const keys = [{ private_key: Buffer.from(pair.key), cert_chain: Buffer.from(pair.certificate) }];
  const credentials =
    protocol === "GRPC" ? grpc.ServerCredentials.createInsecure() : grpc.ServerCredentials.createSsl(null, keys);
  const port = await new Promise<number>((resolve, reject) =>
    server.bindAsync(`${hostAddress(t)}:0`, credentials, (error, bound) =>
      error === null ? resolve(bound) : reject(error),
    ),
  );
  t.atEnd(() => server.forceShutdown());
  await expose(t, "web", port);
  await t.create({ kind: "Secret", metadata: { name: "tls" }, type: "kubernetes.io/tls", ...secretData(pair) });
  await secured(t, "tls", { "backend-protocol": protocol });
  const { https } = await synced(t);
  const options = {
    "grpc.ssl_target_name_override": hostOf(t),
    "grpc.default_authority": hostOf(t),
    "grpc.enable_http_proxy": 0,
  };
  const client = new grpc.Client(
    `${https.host}:${https.port}`,
    grpc.credentials.createSsl(null, null, null, { rejectUnauthorized: false }),
    options,
  );
  t.atEnd(() => client.close());
  return client;
}

async function callUnary(client: grpc.Client, message: string, method = "Unary"): Promise<object> {
  const metadata = new grpc.Metadata();
  metadata.set("token", "abc");
  let response: string | undefined;
  const call = client.makeUnaryRequest(
    `/parity.Echo/${method}`,
    text.serialize,
    text.deserialize,
    message,
    metadata,
    (_, value) => (response = value),
  );
  const [{ code, details, metadata: trailers }] = (await once(call, "status")) as [grpc.StatusObject];
  return {
    code: grpc.status[code],
    details,
    trailer: trailers.get("seen"),
    response: response?.slice(0, 10) ?? null,
    length: response?.length ?? 0,
  };
}

export const scenarios: readonly Scenario[] = [
  {
    name: "ingress TLS: the server name chooses the certificate",
    fields: ["Ingress.spec.tls.hosts", "Ingress.spec.tls.secretName"],
    run: async (t) => {
      await namedServices(t, "web");
      const hosts = { a: hostOf(t, "a"), wild: hostOf(t, "*.w") };
      for (const [name, host] of Object.entries(hosts)) await createTlsSecret(t, name, [host]);
      const tls = Object.entries(hosts).map(([secretName, host]) => ({ hosts: [host], secretName }));
      await createIngress(t, "web", {
        tls,
        rules: ["a", "*.w", "plain"].map((label) => rule(hostOf(t, label), ["/", "web"])),
      });
      const client = await synced(t);
      t.observe(
        "certificates",
        await each(["a", "A", "x.w", "y.x.w", "plain"], (label) => client.certificate(hostOf(t, label))),
      );
      t.observe("without a server name", await client.certificate(""));
      t.observe("response", await briefOf(client.sendHttp2("/", { host: hosts.a })));
    },
  },
  {
    name: "ingress TLS: a Secret of type Opaque",
    run: async (t) => {
      await namedServices(t, "web");
      await createTlsSecret(t, "opaque", [hostOf(t)], "Opaque");
      await secured(t, "opaque");
      const client = await synced(t);
      t.observe("handshake", [await client.certificate(hostOf(t)), await briefOf(client.sendHttp2("/"))]);
    },
  },
  {
    name: "ingress TLS: the Secret comes late, is renewed, breaks and is deleted",
    run: async (t) => {
      await namedServices(t, "web");
      await secured(t, "first");
      const step = async (name: string): Promise<void> => {
        const client = await synced(t);
        t.observe(name, [await client.certificate(hostOf(t)), await briefOf(client.sendHttp2("/"))]);
      };
      await step("missing");
      await createTlsSecret(t, "first", [hostOf(t)]);
      await step("created");
      await t.patch("Secret", "first", secretData(await certificateFor("renewed", hostOf(t))));
      await step("renewed");
      await t.patch("Secret", "first", { stringData: { "tls.key": (await certificateFor("other")).key } });
      await step("with another key");
      await t.delete("Secret", "first");
      await step("deleted");
    },
  },
  {
    name: "ingress TLS: another namespace cannot replace a host's certificate",
    run: async (t) => {
      await createTlsSecret(t, "owner", [hostOf(t)]);
      await secured(t, "owner");
      await t.sleep(1.1);
      const namespace = `${t.namespace}-2`;
      await t.create({ kind: "Namespace", metadata: { name: namespace } });
      const metadata = { name: "intruder", namespace };
      await t.api.call("POST", `/api/v1/namespaces/${namespace}/secrets`, {
        metadata,
        ...secretData(await certificateFor("intruder", hostOf(t))),
      });
      const spec = { rules: [rule(hostOf(t), ["/x", "x"])], tls: [{ hosts: [hostOf(t)], secretName: "intruder" }] };
      await t.api.call("POST", `/apis/networking.k8s.io/v1/namespaces/${namespace}/ingresses`, { metadata, spec });
      t.observe("certificate", await (await synced(t)).certificate(hostOf(t)));
    },
  },
  {
    name: "ingress TLS: plain HTTP to a host with a certificate",
    run: async (t) => {
      await namedServices(t, "web");
      await createTlsSecret(t, "tls", [hostOf(t)]);
      await secured(t, "tls");
      t.observe("without an annotation", await (await synced(t)).brief("/a?b"));
      for (const value of ["true", "false"]) {
        await t.patch("Ingress", "web", {
          metadata: { annotations: { "nginx.ingress.kubernetes.io/ssl-redirect": value } },
        });
        t.observe(`ssl-redirect ${value}`, await (await synced(t)).brief("/a?b", { host: `${hostOf(t)}:80` }));
      }
    },
  },
  {
    name: "ingress backends: HTTPS",
    run: async (t) => {
      const { certificate: cert, key } = await certificateFor("backend");
      const port = await listen(
        t,
        createServer({ cert, key }, ({ url }, response) => response.end(`secure ${url}`)),
      );
      t.observe("with the annotation", await (await routeTo(t, [port], { "backend-protocol": "HTTPS" })).brief("/a"));
      await t.patch("Ingress", "web", { metadata: { annotations: null } });
      t.observe("without it", await (await synced(t)).brief("/a"));
    },
  },
  ...(["GRPC", "GRPCS"] as const).map((protocol): Scenario => ({
    name: `ingress backends: unary calls with ${protocol}`,
    run: async (t) => {
      const client = await grpcClient(t, protocol);
      t.observe("success", await callUnary(client, "hello"));
      t.observe("error", await callUnary(client, "fail"));
      t.observe("large", await callUnary(client, "x".repeat(900_000)));
      t.observe("unknown method", await callUnary(client, "hello", "Missing"));
    },
  })),
  {
    name: "ingress backends: a gRPC stream in both directions, which ends or breaks",
    run: async (t) => {
      const client = await grpcClient(t, "GRPC");
      for (const ending of ["end", "crash"]) {
        const call = client
          .makeBidiStreamRequest("/parity.Echo/Chat", text.serialize, text.deserialize)
          .on("error", () => undefined);
        const status = new Promise<grpc.StatusObject>((resolve) => call.once("status", resolve));
        const replies: unknown[] = [];
        for (const message of ["one", "two"]) {
          call.write(message);
          replies.push(...(await once(call, "data")));
        }
        if (ending === "end") call.end();
        else call.write("crash");
        t.observe(ending, { replies, status: grpc.status[(await status).code] });
      }
    },
  },
];
