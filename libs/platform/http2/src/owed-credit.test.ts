// Proves that a connection ends if its peer keeps the connection credit of streams that it has reset, as HAProxy before 2.8.8
// does, and that a peer which is only slow keeps its connection.
import { expect, it } from "vitest";
import { concat, describeFrames, frame, opening, Recorder, request, uint32 } from "../test/recorder.ts";
import { errorCode } from "./errors.ts";
import { frameFlag, frameType } from "./frame.ts";
import { defaultWindowBytes, owedCreditRoundTrips } from "./limits.ts";

const reset = (id: number): Uint8Array => frame(frameType.rstStream, 0, id, uint32(errorCode.cancel));
const credit = (bytes: number): Uint8Array => frame(frameType.windowUpdate, 0, 0, uint32(bytes));

/** A server that has begun responses of these sizes on the streams 1, 3 and so on. */
function responding(...sizes: readonly number[]): Recorder {
  const server = new Recorder("server");
  server.receive(opening);
  for (const [i, size] of sizes.entries()) {
    server.onStream = (stream) => stream.data(new Uint8Array(size));
    server.receive(frame(frameType.headers, frameFlag.endHeaders | frameFlag.endStream, 2 * i + 1, request));
  }
  server.output();
  return server;
}

/** Answers the server's pings, at most `max` of them. Returns how many it has answered. */
function answerPings(server: Recorder, max = 10): number {
  for (let answered = 0; answered < max; answered++) {
    const output = server.output();
    if (!describeFrames(output).at(-1)?.startsWith("ping")) return answered;
    server.receive(frame(frameType.ping, frameFlag.ack, 0, output.slice(-8)));
  }
  return max;
}

it.each([
  { sizes: [1_000_000], resets: [1] },
  { sizes: [20_000, 20_000, 1_000_000], resets: [1, 3, 5] },
])("no credit for reset responses of $sizes bytes ends the connection", ({ sizes, resets }) => {
  const server = responding(...sizes).receive(concat(...resets.map(reset)));
  expect(answerPings(server)).toBe(owedCreditRoundTrips);
  expect(server.lines.at(-1)).toBe(`end ${errorCode.flowControlError}`);
});

it("credit that comes in the last round trip keeps the connection", () => {
  const server = responding(1_000_000).receive(reset(1));
  expect(answerPings(server, owedCreditRoundTrips - 1)).toBe(owedCreditRoundTrips - 1);
  expect(answerPings(server.receive(credit(defaultWindowBytes)))).toBe(1);
  expect(server.connection.over).toBe(false);
});

it("a peer may leave the window to a stream that it does not read", () => {
  expect(answerPings(responding(100, 1_000_000).receive(reset(1)))).toBe(0);
  const credited = responding(defaultWindowBytes, 1_000_000).receive(credit(defaultWindowBytes));
  expect(answerPings(credited.receive(reset(1)))).toBe(0);
});
