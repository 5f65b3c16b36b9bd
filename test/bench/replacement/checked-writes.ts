// Writes new keys with random values, remembers each write that was acknowledged, and later finds them all in a member.
// A write that fails is not repeated: its outcome is unknown, so its keys may exist or not.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { crc32 } from "node:zlib";
import { type Init, utf8 } from "@keelson/base";
import { createGrpcClient } from "@keelson/adapters";
import { type RpcChannel, RpcError, type RpcMethod, rpcStatus } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { withPrefix } from "../stalls/calls.ts";

export type WriteShape = {
  readonly prefix: string;
  readonly valueBytes: number;
  readonly keysPerTxn: number;
  readonly pauseMs: number;
};

type Acknowledged = { readonly prefix: string; readonly revision: number; readonly checksum: number };

const { KV } = etcdserverpb;
const writersPerMember = 2;
const readers = 4;
const readAttemptsMax = 20;
const retryMs = 200;
const writeMs = 30_000;
const outageMsMax = 120_000;
const patientMs = 1_800_000;

export class CheckedWrites {
  readonly #shape: WriteShape;
  readonly #txns: Acknowledged[] = [];
  #begun = 0;
  #acknowledgedMs = 0;
  /** The highest revision that was acknowledged. */
  revision = 0;
  longestGapMs = 0;

  constructor(shape: WriteShape) {
    this.#shape = shape;
  }

  /** The number of keys whose write was acknowledged. */
  get acknowledged(): number {
    return this.#txns.length * this.#shape.keysPerTxn;
  }

  async write(ports: readonly number[], goesOn: () => boolean): Promise<void> {
    this.#acknowledgedMs = performance.now();
    const writer = async (channel: RpcChannel): Promise<void> => {
      for (; goesOn(); await sleep(this.#shape.pauseMs)) {
        try {
          await this.#writeOne(channel);
        } catch (error) {
          if (performance.now() - this.#acknowledgedMs > outageMsMax) throw error;
          await sleep(retryMs);
        }
      }
    };
    await Promise.all(ports.flatMap((port) => Array.from({ length: writersPerMember }, () => on(port, writer))));
  }

  async #writeOne(channel: RpcChannel): Promise<void> {
    const { keysPerTxn, valueBytes } = this.#shape;
    const prefix = `${this.#shape.prefix}${String(this.#begun++).padStart(9, "0")}/`;
    const random = randomBytes(keysPerTxn * valueBytes);
    const success = Array.from({ length: keysPerTxn }, (_, i) => {
      const value = random.subarray(i * valueBytes, (i + 1) * valueBytes);
      return { requestPut: { key: utf8(prefix + String(i).padStart(3, "0")), value } };
    });
    const { header } = await channel.unary(KV.Txn, { success }, { timeoutMs: writeMs });
    const revision = header?.revision ?? 0;
    this.#txns.push({ prefix, revision, checksum: crc32(random) });
    this.revision = Math.max(this.revision, revision);
    this.longestGapMs = Math.max(this.longestGapMs, performance.now() - this.#acknowledgedMs);
    this.#acknowledgedMs = performance.now();
  }

  /** Rejects unless this member's own data has every acknowledged value, at the revision that was acknowledged. */
  async verify(port: number): Promise<void> {
    await callPatiently(port, KV.Range, { key: utf8("none") }); // a linearizable read waits until it has caught up
    const txns = this.#txns.values();
    const reader = async (channel: RpcChannel): Promise<void> => {
      for (const { prefix, revision, checksum } of txns) {
        const request = { ...withPrefix(prefix), serializable: true };
        const { kvs } = await readPatiently(channel, KV.Range, request);
        const found = kvs.filter(({ modRevision }) => modRevision === revision);
        assert.equal(found.length, this.#shape.keysPerTxn, `keys of ${prefix} are lost at port ${port}`);
        const foundChecksum = found.reduce((sum, { value }) => crc32(value, sum), 0);
        assert.equal(foundChecksum, checksum, `values of ${prefix} differ at port ${port}`);
      }
    };
    await Promise.all(Array.from({ length: readers }, () => on(port, reader)));
  }
}

/** Makes a read-only call that may take many minutes. */
export function callPatiently<Request, Response>(
  port: number,
  method: RpcMethod<Request, Response>,
  request: Init<Request>,
): Promise<Response> {
  return on(port, (channel) => readPatiently(channel, method, request));
}

/** A member that is catching up may time a read out, which says nothing about its data. */
async function readPatiently<Request, Response>(
  channel: RpcChannel,
  method: RpcMethod<Request, Response>,
  request: Init<Request>,
): Promise<Response> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await channel.unary(method, request, { timeoutMs: patientMs });
    } catch (error) {
      if (!(error instanceof RpcError && error.status === rpcStatus.unavailable) || attempt === readAttemptsMax)
        throw error;
      await sleep(retryMs);
    }
  }
}

function on<T>(port: number, use: (channel: RpcChannel) => Promise<T>): Promise<T> {
  const channel = createGrpcClient().connect(`127.0.0.1:${port}`, undefined);
  return use(channel).finally(() => channel.close());
}
