// Proves that a relayed exec, port-forward or log stream ends without an exception whatever its two sides send, in
// whatever pieces, and however they leave.
import { AppError, concatBytes } from "@keelson/base";
import type { ByteStream } from "@keelson/ports";
import { createVirtualClock } from "@keelson/sim";
import { ExecTranslator, ReadingTranslator, type Translator, TunnelTranslator } from "@keelson/streams";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { slowClientMs } from "./linger.ts";
import { relay } from "./relay.ts";
import { translate } from "./translate.ts";

type Script = {
  readonly bytes: Uint8Array;
  readonly pieceBytes: number;
  readonly ending: "closes" | "resets" | "stays";
  readonly isReading: boolean;
};

/** One side. A peer that does not read blocks its writer until it leaves or is cut, as a socket does. */
class Peer implements ByteStream {
  readonly incoming: AsyncIterable<Uint8Array>;
  readonly #script: Script;
  readonly #gone = Promise.withResolvers<void>();
  written = 0;

  constructor(script: Script) {
    this.#script = script;
    this.incoming = this.#send();
    if (script.ending !== "stays") this.cut();
  }

  async *#send(): AsyncGenerator<Uint8Array> {
    const { bytes, pieceBytes, ending } = this.#script;
    for (let at = 0; at < bytes.length; at += pieceBytes) yield bytes.subarray(at, at + pieceBytes);
    await this.#gone.promise;
    if (ending === "resets") throw new AppError("net.disconnected", "reset");
  }

  write(bytes: Uint8Array): boolean {
    this.written += bytes.length;
    return this.#script.isReading;
  }

  drained(): Promise<void> {
    return this.#gone.promise;
  }

  end(): void {}

  cut(): void {
    this.#gone.resolve();
  }
}

const payload = fc.oneof(
  fc.uint8Array({ maxLength: 12 }),
  fc.constantFrom(Uint8Array.of(0, 65), Uint8Array.of(255, 0), Uint8Array.of(4, 123)),
);
const noise = fc.uint8Array({ minLength: 1, maxLength: 12 });

/** Masked with zeros. The first byte has the final bit and the opcode. */
const webSocketFrame = fc
  .tuple(fc.constantFrom(0x82, 0x82, 0x81, 0x02, 0x00, 0x80, 0x88, 0x89, 0x8a, 0x09, 0x83, 0xc2), payload)
  .map(([first, bytes]) => Uint8Array.of(first, 0x80 | bytes.length, 0, 0, 0, 0, ...bytes));

const control = (type: number, flags: number, bytes: readonly number[]): Uint8Array =>
  Uint8Array.of(0x80, 3, 0, type, flags, 0, 0, bytes.length, ...bytes);
const replies = concatBytes([1, 3, 5, 7, 9].map((id) => control(2, 0, [0, 0, 0, id])));
const spdyFrame = fc
  .tuple(fc.nat(9), fc.nat(10), fc.nat(1), payload)
  .map(([type, id, flags, bytes]) =>
    type % 2 === 0 && type !== 6
      ? Uint8Array.of(0, 0, 0, id, flags, 0, 0, bytes.length, ...bytes)
      : control(type, flags, [0, 0, 0, id, ...bytes]),
  );

function scriptOf(start: fc.Arbitrary<Uint8Array>, frame: fc.Arbitrary<Uint8Array>): fc.Arbitrary<Script> {
  const frames = fc.array(fc.oneof({ arbitrary: frame, weight: 12 }, { arbitrary: noise, weight: 1 }), {
    maxLength: 8,
  });
  return fc.record({
    bytes: fc.tuple(start, frames).map(([first, rest]) => concatBytes([first, ...rest])),
    pieceBytes: fc.constantFrom(1, 3, 1_000),
    ending: fc.constantFrom("closes", "resets", "stays"),
    isReading: fc.boolean(),
  });
}

const nothing = new Uint8Array();
const sessions = fc
  .tuple(
    scriptOf(fc.constant(nothing), webSocketFrame),
    scriptOf(fc.constantFrom(replies, replies, nothing), spdyFrame),
  )
  .filter((sides) => sides.some(({ ending }) => ending !== "stays"));

const translators: Readonly<Record<string, () => Translator | undefined>> = {
  exec: () => new ExecTranslator({ stdin: true, stdout: true, stderr: true, tty: false }),
  "exec with a terminal": () => new ExecTranslator({ stdin: true, stdout: true, stderr: false, tty: true }),
  "port-forward": () => new TunnelTranslator(),
  log: () => new ReadingTranslator("base64.binary.k8s.io"),
  "no translation": () => undefined,
};

test.each(Object.keys(translators))("%s: the session ends once a side has left", async (name) => {
  const written = { client: 0, server: 0 };
  await fc.assert(
    fc.property(sessions, async ([clientScript, serverScript]) => {
      const clock = createVirtualClock(() => new Promise((resolve) => void setImmediate(resolve)));
      const [client, server, translator] = [new Peer(clientScript), new Peer(serverScript), translators[name]?.()];
      let outcome: unknown = "running";
      const session =
        translator === undefined ? relay(client, server, clock) : translate({ client, server, translator, clock });
      void session.then(
        () => (outcome = "ended"),
        (error: unknown) => (outcome = error),
      );
      await clock.advance(slowClientMs + 60_000);
      // A side that stays without reading holds the other's last bytes back, and so the news of its end.
      const isBlocked = [clientScript, serverScript].some(({ ending, isReading }) => ending === "stays" && !isReading);
      if (isBlocked) {
        for (const side of [client, server]) side.cut();
        await clock.advance(slowClientMs + 60_000);
      }
      expect(outcome).toBe("ended");
      written.client += client.written;
      written.server += server.written;
    }),
    { numRuns: 150, seed: 1 },
  );
  expect([written.client > 0, written.server > 0]).toEqual([true, name !== "log"]);
});
