// Proves that a write has the same effect and the same response however few of its reads fit the memory budget, and that a
// response which is rebuilt for a session equals the original.
import { concatBytes, createPrng, type Init, logIndex, must, type Prng, runToEnd, term, utf8 } from "@keelson/base";
import { type ApplyResult, createStoreState, encodeProposal, rebuildResponse, type StoreState } from "@keelson/etcd";
import { type RpcCallContext, RpcPieces, rpcStatus } from "@keelson/ports";
import { createVirtualClock, MemoryStorage, silentTelemetry } from "@keelson/sim";
import { etcdserverpb, type storepb } from "@keelson/wire";
import { expect, test } from "vitest";
import { Admission } from "./admission/admission.ts";
import { type Answer, PiecewiseAnswers } from "./piecewise-answers.ts";
import { deleteParts, putParts, type ResponsePart, txnParts } from "./response-parts.ts";

const { DeleteRangeResponse, PutResponse, ResponseHeader, TxnRequest, TxnResponse } = etcdserverpb;
const header = ResponseHeader.encode({ clusterId: 1n });
const tinySteps = { rows: 2, bytes: 16 };

class Member {
  readonly clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  readonly admission = new Admission({ clock: this.clock, metrics: silentTelemetry.metrics });
  readonly state: StoreState;
  readonly #answers: PiecewiseAnswers;
  readonly #roomBytes: number | undefined;

  /** Without `roomBytes`, its responses hold all their reads. */
  constructor(roomBytes?: number) {
    this.state = createStoreState({ storage: new MemoryStorage(), stepSize: tinySteps });
    this.#answers = new PiecewiseAnswers(this);
    this.#roomBytes = roomBytes;
  }

  apply(proposal: Init<storepb.Proposal>): ApplyResult {
    const entry = { index: logIndex(this.state.appliedIndex + 1), term: term(1), payload: encodeProposal(proposal) };
    for (;;) {
      const [result] = this.state.applyStep([entry], this.#roomBytes);
      if (result !== undefined) return result;
    }
  }

  /** The bytes that a client gets. With `bufferedBytesMax`, its transport takes no more. */
  async send(parts: readonly ResponsePart[] | undefined, bufferedBytesMax?: number): Promise<Uint8Array> {
    const closers: (() => void)[] = [];
    const context: RpcCallContext = {
      ...{ metadata: {}, peer: "client", peerCommonName: undefined, cancelled: false },
      ...(bufferedBytesMax !== undefined && { bufferedBytesMax }),
      onCancel: () => undefined,
      onClose: (closer) => void closers.push(closer),
    };
    let isDone = false;
    const received = (async () => bytesOf(await this.#answers.answerWrite(parts, context, this.state.revision)))();
    const end = (): void => void (isDone = true);
    received.then(end, end);
    while (!isDone) await this.clock.advance(10);
    for (const close of closers) close();
    return received;
  }

  async respond({ outcome }: ApplyResult): Promise<unknown> {
    if (!outcome.ok) return outcome.error;
    const { value } = outcome;
    if (value.op === "put") return PutResponse.decode(await this.send(putParts(value, header)));
    if (value.op === "deleteRange") return DeleteRangeResponse.decode(await this.send(deleteParts(value, header)));
    return value.op === "txn" ? TxnResponse.decode(await this.send(txnParts(value, header))) : value;
  }
}

test.each([0, 40])(
  "with room for %i bytes, every write has the outcome and the response that it has without a limit",
  async (room) => {
    const prng = createPrng(`deferred-${room}`);
    const unlimited = new Member();
    const limited = new Member(room);
    const { roomBytes } = limited.admission;
    const deferred = new Set<string>();
    const deleteAll = { requestDeleteRange: { key: utf8("a"), rangeEnd: utf8("z"), prevKv: true } };
    const overlappingDeletes = { txn: { success: [{ requestDeleteRange: { key: utf8("b") } }, deleteAll] } };
    for (let i = 0; i < 400; i++) {
      const { requestPut: put, requestDeleteRange: deleteRange } = operationOf(prng, 2) as etcdserverpb.RequestOp;
      const generated =
        prng.chance(0.3) && (put ?? deleteRange) ? { put, deleteRange } : { txn: transactionOf(prng, 0) };
      const proposal = i % 40 === 39 ? overlappingDeletes : generated;
      const result = limited.apply(proposal);
      const value = result.outcome.ok ? result.outcome.value : undefined;
      if (value !== undefined && "missing" in value && typeof value.missing === "object")
        for (const { field, without } of value.missing) deferred.add(`${value.op} ${field} ${without.length > 0}`);
      expect(await limited.respond(result)).toEqual(await unlimited.respond(unlimited.apply(proposal)));
      expect(limited.state.stateHash).toBe(unlimited.state.stateHash);
    }
    const inTxn = ["txn kvs false", "txn prevKv false", "txn prevKvs false", "txn prevKvs true"];
    expect([...deferred]).toEqual(expect.arrayContaining(["put prevKv false", "deleteRange prevKvs false", ...inTxn]));
    expect(limited.admission.roomBytes).toBe(roomBytes);
  },
);

test("a transaction without writes defers its reads too", async () => {
  const member = new Member();
  for (const key of ["a", "b", "c"]) member.apply({ put: { key: utf8(key), value: new Uint8Array(2_000) } });
  const all = { requestRange: { key: utf8("a"), rangeEnd: utf8("z") } };
  const request = TxnRequest.decode(TxnRequest.encode({ success: [all, { requestTxn: { success: [all] } }] }));
  const [held, deferred] = [undefined, 0].map((room) => runToEnd(member.state.readTxnSteps(request, room)));
  if (held?.ok !== true || deferred?.ok !== true) throw new Error("it was refused");
  expect(deferred.value.missing).toHaveLength(2);
  expect(await member.send(txnParts(deferred.value, header))).toEqual(await member.send(txnParts(held.value, header)));
});

test("a rebuilt response equals the original, whatever was written since", async () => {
  const prng = createPrng("sessions");
  const member = new Member();
  member.apply({ openSession: { id: 7 } });
  const applied = Array.from({ length: 600 }, (_, i) => {
    const txn = TxnRequest.decode(TxnRequest.encode(transactionOf(prng, 0)));
    const sessionWrite = { session: 7, sequence: i + 1, lowestOpen: 1, user: "" };
    return { txn, sessionWrite, result: member.apply({ txn, sessionWrite }) };
  });
  const counts = { rebuilt: 0, failed: 0, unavailable: 0 };
  for (const { txn, sessionWrite, result } of applied) {
    const outcome = member.state.sessions.outcomeOf(sessionWrite) as storepb.TxnOutcome;
    expect(outcome.failure).toEqual(result.outcome.ok ? undefined : result.outcome.error);
    const response = result.outcome.ok ? rebuildResponse(txn, outcome, member.state.compactedRevision) : undefined;
    if (response === undefined) counts[result.outcome.ok ? "unavailable" : "failed"]++;
    else {
      expect(TxnResponse.decode(await member.send(txnParts(response, header)))).toEqual(await member.respond(result));
      counts.rebuilt++;
    }
  }
  expect(counts.failed).toBeGreaterThan(0);
  expect(counts.rebuilt).toBeGreaterThan(Math.max(200, 10 * counts.unavailable));
});

test("a write whose response cannot be sent takes effect, and its error says so", async () => {
  const put = (key: string) => ({ requestPut: { key: utf8(key), value: new Uint8Array(100) } });
  const all = { requestRange: { key: utf8("a"), rangeEnd: utf8("z") } };
  const member = new Member(-Infinity);
  const partsOf = (success: readonly Init<etcdserverpb.RequestOp>[]): ResponsePart[] | undefined => {
    const { outcome } = member.apply({ txn: { success } });
    return txnParts(must(outcome.ok && outcome.value.op === "txn" ? outcome.value : undefined, "it applies"), header);
  };
  const appliedAt = (revision: number) => ({
    status: rpcStatus.unknown,
    message: expect.stringContaining(`was applied at revision ${revision}`) as string,
  });
  await expect(member.send(partsOf([put("a"), all, put("b")]))).rejects.toMatchObject(appliedAt(2));
  await expect(member.send(partsOf([put("c"), all]), 200)).rejects.toMatchObject(appliedAt(3));
  expect(member.state.sizes().keys).toBe(3);
});

async function bytesOf(answer: Answer): Promise<Uint8Array> {
  if (!(answer instanceof RpcPieces)) return answer;
  const bytes = concatBytes(await Array.fromAsync(answer.pieces));
  expect(bytes.length).toBe(answer.byteLength);
  return bytes;
}

function transactionOf(prng: Prng, depth: number): Init<etcdserverpb.TxnRequest> {
  const branch = () => Array.from({ length: prng.below(5) }, () => operationOf(prng, depth));
  return { compare: [{ key: keyOf(prng), version: 0 }], success: branch(), failure: branch() };
}

function operationOf(prng: Prng, depth: number): Init<etcdserverpb.RequestOp> {
  const kind = prng.below(depth < 2 ? 8 : 7);
  const range = { key: keyOf(prng), rangeEnd: prng.pick([utf8(""), utf8(""), keyOf(prng), utf8("\0")]) };
  const value = utf8(`${prng.below(99)}`.repeat(prng.pick([1, 30, 1_200])));
  if (kind < 3) return { requestPut: { key: range.key, value, prevKv: prng.chance(0.7) } };
  if (kind < 5) return { requestDeleteRange: { ...range, prevKv: prng.chance(0.7) } };
  if (kind === 7) return { requestTxn: transactionOf(prng, depth + 1) };
  const order = { sortOrder: prng.below(3), sortTarget: prng.below(5), keysOnly: prng.chance(0.2) };
  return { requestRange: { ...range, ...order, limit: prng.below(3), revision: prng.chance(0.1) ? 3 : 0 } };
}

function keyOf(prng: Prng): Uint8Array {
  return utf8(prng.pick(["a", "b", "c", "d", "e", "f"]));
}
