// Moves bytes between a client and a server through a translator. A slow receiver pauses reading from the sender.
import { AppError } from "@keelson/base";
import type { ByteStream, Clock } from "@keelson/ports";
import type { Translator } from "@keelson/streams";
import { lingerMs } from "./relay.ts";

export type Translation = {
  readonly client: ByteStream;
  readonly server: ByteStream;
  readonly translator: Translator;
  readonly clock: Clock;
};

/** Resolves once both connections are closed. */
export async function translate(translation: Translation): Promise<void> {
  const { client, server, clock } = translation;
  const cut = (): void => {
    client.cut();
    server.cut();
  };
  const ready = Promise.withResolvers<void>();
  send(translation, ready.resolve);
  const both = [readServer(translation, ready.resolve), ready.promise.then(() => readClient(translation))];
  await Promise.race(both);
  const timer = clock.after(lingerMs, cut);
  await Promise.all(both);
  timer.cancel();
  cut();
}

async function readServer(translation: Translation, onReady: () => void): Promise<void> {
  const { client, server, translator } = translation;
  // Wait only for the client: a program that does not read its input may still produce output.
  for await (const chunk of untilDisconnect(server)) {
    translator.fromServer(chunk);
    if (!send(translation, onReady).client) await client.drained();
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
