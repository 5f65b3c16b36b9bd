// Moves bytes between a client and a server through a translator. A slow receiver pauses reading from the sender.
import { AppError } from "@keelson/base";
import type { ByteStream, Clock } from "@keelson/ports";
import type { Translator } from "@keelson/streams";
import { Linger } from "./linger.ts";

export type Translation = {
  readonly client: ByteStream;
  readonly server: ByteStream;
  readonly translator: Translator;
  readonly clock: Clock;
};

/** As upstream's stream creation timeout. Until the server has opened its streams, a client that has left goes unnoticed. */
const openTimeoutMs = 30_000;

/** Resolves once both connections are closed. */
export async function translate(translation: Translation): Promise<void> {
  const { client, server, translator, clock } = translation;
  const ready = Promise.withResolvers<void>();
  send(translation, ready.resolve);
  const opening = clock.after(openTimeoutMs, () => {
    translator.stop("the container runtime did not open the streams in time");
    send(translation, ready.resolve);
  });
  void ready.promise.then(() => opening.cancel());
  const linger = new Linger(client, server);
  const fromServer = readServer(translation, linger, ready.resolve);
  const fromClient = ready.promise.then(() => readClient(translation));
  await linger.finished([fromServer, fromClient], clock);
  client.end();
  server.cut();
}

async function readServer(translation: Translation, linger: Linger, onReady: () => void): Promise<void> {
  const { server, translator } = translation;
  // Wait only for the client: a program that does not read its input may still produce output.
  for await (const chunk of untilDisconnect(server)) {
    translator.fromServer(chunk);
    if (!send(translation, onReady).client) await linger.clientDrained();
  }
  translator.serverEnded();
  send(translation, onReady);
}

async function readClient(translation: Translation): Promise<void> {
  const { client, server, translator } = translation;
  for await (const chunk of untilDisconnect(client)) {
    if (translator.over) continue;
    translator.fromClient(chunk);
    const writable = send(translation);
    if (!writable.server) await server.drained();
    if (!writable.client) await client.drained(); // bounds the queue of pong replies
  }
  server.end();
}

/** Sends all pending output in order, and reports which sides can accept more. */
function send({ client, server, translator }: Translation, onReady?: () => void): { client: boolean; server: boolean } {
  const writable = { client: true, server: true };
  for (const bytes of translator.takeForServer()) writable.server = server.write(bytes);
  for (const bytes of translator.takeForClient()) writable.client = client.write(bytes);
  if (translator.takesClient || translator.over) onReady?.();
  if (translator.over) {
    client.end();
    server.end();
  }
  return writable;
}

/** Treats a broken connection as a normal end; the translator decides what that means. */
async function* untilDisconnect(stream: ByteStream): AsyncGenerator<Uint8Array> {
  try {
    yield* stream.incoming;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
  }
}
