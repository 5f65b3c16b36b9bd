// Writers that each put a key of their own again as soon as it is acknowledged. After a failure, a writer turns to the
// next member.
import { randomBytes } from "node:crypto";
import type { ClientHttp2Session } from "node:http2";
import { setTimeout as sleep } from "node:timers/promises";
import { must, utf8 } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import { callUnary, framed, openSession } from "./grpc-call.ts";

export type WritersOptions = {
  /** The members' client ports. The writers are spread over them, and each has a connection of its own. */
  readonly ports: readonly number[];
  readonly count: number;
  readonly valueBytes: number;
  readonly onAcknowledged: () => void;
};

/** Every key that the writers put has this prefix. */
export const writtenPrefix = "/bench/written/";

const { Put } = etcdserverpb.KV;
const callMs = 1_000;
const retryMs = 2;

/** Returns the function that stops them. */
export function startWriters(options: WritersOptions): () => Promise<void> {
  const stopping = new AbortController();
  const writers = Array.from({ length: options.count }, (_, index) => write(index, options, stopping.signal));
  return async () => {
    stopping.abort();
    await Promise.all(writers);
  };
}

async function write(index: number, options: WritersOptions, stopped: AbortSignal): Promise<void> {
  const { ports, valueBytes, onAcknowledged } = options;
  const body = framed(Put.encodeRequest({ key: utf8(`${writtenPrefix}${index}`), value: randomBytes(valueBytes) }));
  let turn = index;
  let session: ClientHttp2Session | undefined;
  while (!stopped.aborted) {
    try {
      session ??= openSession(must(ports[turn % ports.length], "the writers have a member"));
      await callUnary(session, Put.path, body, callMs);
      onAcknowledged();
    } catch {
      session?.destroy(); // whatever failed, the next member is tried
      session = undefined;
      turn++;
      await sleep(retryMs);
    }
  }
  session?.destroy();
}
