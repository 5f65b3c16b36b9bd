// Serves a recording or a backup from an API server in this process, on loopback and behind a random token.
import { randomBytes } from "node:crypto";
import { createNodeHttpServer } from "@keelson/adapters/http";
import type { HttpHandler } from "@keelson/ports";
import { createRecordedServer, type RecordedWorld, type Recording } from "@keelson/service-apiserver";
import { createRecordingWorld } from "../recording/serve.ts";
import { Connection } from "./connection.ts";

export function connectToRecording(recording: Recording): Promise<Connection> {
  return connectToOwnServer((world, token) => createRecordedServer(world, recording, token), {
    recording: recording.status,
    namespace: onlyNamespaceOf(recording),
  });
}

/** A whole cluster has the namespace kube-system besides any other, so an export with just one was made with `-n`. */
function onlyNamespaceOf({ objects, records }: Recording): string | undefined {
  const refs = [...objects, ...records].map(({ ref }) => ref);
  const names = new Set(refs.map((ref) => (ref.resource === "namespaces" ? ref.name : ref.namespace)));
  names.delete("");
  return names.size === 1 ? [...names][0] : undefined;
}

type Contents = {
  /** Runs when the connection has been closed. */
  readonly release?: () => Promise<void>;
  readonly recording?: Recording["status"];
  /** Set if the server has nothing outside this namespace. */
  readonly namespace?: string | undefined;
};

/** Starts the server, and connects to it. */
export async function connectToOwnServer(
  createServer: (world: RecordedWorld, token: string) => Promise<HttpHandler>,
  { release, recording, namespace }: Contents = {},
): Promise<Connection> {
  await using starting = new AsyncDisposableStack();
  const token = randomBytes(16).toString("hex");
  const handler = await createServer(await createRecordingWorld(starting), token);
  const listener = await createNodeHttpServer().listen({ address: "127.0.0.1:0", tls: undefined }, handler);
  starting.defer(() => listener.close(0));
  const running = starting.move();
  const onClose = async (): Promise<void> => {
    await running.disposeAsync();
    await release?.();
  };
  const config = { ca: undefined, certificate: undefined, key: undefined, namespace, token };
  return new Connection(
    { ...config, servers: [`http://${listener.address}`] },
    { command: "keelson", as: undefined, recording, isFile: true, onClose },
  );
}
