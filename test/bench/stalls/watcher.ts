// A watcher that throws its events away without decoding them, and knows when it has had them all.
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { connect } from "node:http2";
import { setTimeout as sleep } from "node:timers/promises";
import { utf8 } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import { framed } from "../store/grpc-call.ts";
import { drain, withPrefix } from "./calls.ts";

const { KV, Watch } = etcdserverpb;
const windowBytes = 4 * 1024 * 1024;
const attemptsMax = 100;

export interface MarkedWatcher {
  /** Puts a marker under the prefix, and resolves when the watcher has received it. */
  finish(): Promise<void>;
}

/** Resolves once the watch is created. */
export async function watchToMarker(
  port: number,
  { prefix, startRevision }: { readonly prefix: string; readonly startRevision: number },
): Promise<MarkedWatcher> {
  const session = connect(`http://127.0.0.1:${port}`, { settings: { initialWindowSize: windowBytes } });
  session.on("connect", () => session.setLocalWindowSize(windowBytes));
  const headers = { ":method": "POST", ":path": Watch.Watch.path, "content-type": "application/grpc", te: "trailers" };
  const stream = session.request(headers);
  const marker = Buffer.from(randomUUID());
  const seen = Promise.withResolvers<boolean>();
  let tail: Buffer = Buffer.alloc(0);
  stream.on("data", (part: Buffer) => {
    const seam = Buffer.concat([tail, part.subarray(0, marker.length)]);
    if (seam.includes(marker) || part.includes(marker)) seen.resolve(true);
    tail = (part.length < marker.length ? seam : part).subarray(-marker.length);
  });
  for (const emitter of [session, stream]) emitter.on("error", () => seen.resolve(false));
  stream.on("close", () => seen.resolve(false));
  stream.write(
    framed(Watch.Watch.encodeRequest({ createRequest: { ...withPrefix(prefix), startRevision, prevKv: true } })),
  );
  await once(stream, "data");
  return {
    finish: async () => {
      try {
        await putPersistently(port, { key: utf8(`${prefix}marker`), value: marker });
        if (!(await seen.promise)) throw new Error("the watch ended early");
      } finally {
        session.destroy();
      }
    },
  };
}

/** A put may time out behind the operation that is being watched. */
async function putPersistently(
  port: number,
  put: { readonly key: Uint8Array; readonly value: Uint8Array },
): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await drain(port, KV.Put, put);
    } catch (error) {
      if (attempt === attemptsMax) throw error;
      await sleep(500);
    }
  }
}
