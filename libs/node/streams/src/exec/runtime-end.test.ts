// Tests that a WebSocket client sees the same session from a runtime's WebSocket end as from its SPDY end behind the translator.
import { concatBytes, text, utf8 } from "@keelson/base";
import { expect, test } from "vitest";
import { WebSocketReader } from "../websocket/frame-reader.ts";
import { ExecTranslator } from "./exec-translator.ts";
import { SpdyExecEnd, WebSocketExecEnd } from "./runtime-end.ts";

const streams = { stdin: true, stdout: true, stderr: true, tty: false };

/** A client's message; a mask of zeros changes nothing. */
const message = (...bytes: readonly number[]): Uint8Array =>
  Uint8Array.of(0x82, 0x80 | bytes.length, 0, 0, 0, 0, ...bytes);
const input = concatBytes([message(0, 0x61), message(4, 0x7b), message(255, 0)]);

function heard(chunks: readonly Uint8Array[]): readonly string[] {
  return new WebSocketReader("server")
    .push(concatBytes(chunks))
    .flatMap((event) =>
      event.kind !== "data"
        ? event.kind
        : event.bytes.length > 1
          ? `${event.bytes[0]}:${text(event.bytes.subarray(1))}`
          : [],
    );
}

const expected = ["1:out", "2:err", expect.stringMatching(/^3:.*"NonZeroExitCode".*"message":"7"/), "close"];

test("over SPDY", () => {
  const received: (string | undefined)[] = [];
  const end = new SpdyExecEnd(streams, (bytes) => received.push(bytes && text(bytes)));
  const translator = new ExecTranslator(streams);
  expect(end.isOpen).toBe(false);
  end.receive(concatBytes(translator.takeForServer()));
  expect(end.isOpen).toBe(true);
  translator.fromServer(concatBytes(end.take()));
  translator.fromClient(input);
  end.receive(concatBytes(translator.takeForServer()));
  end.write("stdout", utf8("out"));
  end.write("stderr", utf8("err"));
  end.finish(7);
  translator.fromServer(concatBytes(end.take()));
  expect(received).toEqual(["a", undefined]);
  expect(heard(translator.takeForClient())).toEqual(expected);
});

test("over WebSocket", () => {
  const received: (string | undefined)[] = [];
  const end = new WebSocketExecEnd(streams, (bytes) => received.push(bytes && text(bytes)));
  for (const byte of input) end.receive(Uint8Array.of(byte));
  end.write("stdout", utf8("out"));
  end.write("stderr", utf8("err"));
  end.finish(7);
  expect(received).toEqual(["a", undefined]);
  expect(heard(end.take())).toEqual(expected);
});
