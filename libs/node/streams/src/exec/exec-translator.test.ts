// Tests translation between a WebSocket v5 client and a SPDY runtime: stdin and its EOF, output, terminal size, exit
// status, and an unexpected disconnect.
import { concatBytes, emptyBytes, text, toHex, utf8 } from "@keelson/base";
import { expect, test } from "vitest";
import { type SpdyEvent, SpdyReader } from "../spdy/frame-reader.ts";
import { dataFrame, rstStream, SpdyWriter } from "../spdy/frame-writer.ts";
import { type WebSocketEvent, WebSocketReader } from "../websocket/frame-reader.ts";
import { webSocketFrame } from "../websocket/frame-writer.ts";
import { ExecTranslator } from "./exec-translator.ts";

const everything = { stdin: true, stdout: true, stderr: true, tty: false };
const exitCode = utf8('{"status":"Failure","reason":"NonZeroExitCode"}');

/** Both ends of a translator; each records what it receives as lines. */
function conversation(streams = everything) {
  const translator = new ExecTranslator(streams);
  const [client, server] = [new WebSocketReader("server"), new SpdyReader()];
  const heard = {
    client: (): string[] => translator.takeForClient().flatMap((bytes) => client.push(bytes).map(clientLine)),
    server: (): string[] => translator.takeForServer().flatMap((bytes) => server.push(bytes).map(serverLine)),
  };
  const reply = new SpdyWriter();
  return {
    translator,
    heard,
    open: (...ids: readonly number[]) => translator.fromServer(concatBytes(ids.map((id) => reply.synReply(id)))),
    /** One masked message; a mask of zeros changes nothing. */
    say: (...message: readonly number[]) => {
      const frame = webSocketFrame(2, new Uint8Array(message));
      frame[1] = (frame[1] ?? 0) | 0x80;
      translator.fromClient(concatBytes([frame.subarray(0, 2), new Uint8Array(4), frame.subarray(2)]));
    },
  };
}

function clientLine(event: WebSocketEvent): string {
  if (event.kind === "data") return `${event.bytes[0]}:${text(event.bytes.subarray(1))}`;
  return event.kind === "close" ? `close ${toHex(event.bytes.subarray(0, 2))}` : event.kind;
}

function serverLine(event: SpdyEvent): string {
  if (event.kind === "open") return `open ${event.streamId}`;
  if (event.kind === "data") return `${event.streamId}:${text(event.bytes)}${event.fin ? "|" : ""}`;
  return event.kind;
}

test("a command with input, output and an exit code", () => {
  const { translator, heard, open, say } = conversation();
  expect(heard.server()).toEqual(["open 1", "open 3", "open 5", "open 7"]);
  open(1, 3, 5);
  expect(translator.takesClient).toBe(false);
  open(7);
  expect(translator.takesClient).toBe(true);
  say(0, 104, 105);
  say(255, 0);
  expect(heard.server()).toEqual(["3:hi", "3:|"]);
  translator.fromServer(concatBytes([dataFrame(5, utf8("out")), dataFrame(7, utf8("err"))]));
  translator.fromServer(concatBytes([dataFrame(5, emptyBytes, true), dataFrame(7, emptyBytes, true)]));
  expect(heard.client()).toEqual(["1:out", "2:err"]);
  expect(translator.over).toBe(false);
  translator.fromServer(concatBytes([dataFrame(1, exitCode), rstStream(1)]));
  expect(heard.client()).toEqual([`3:${text(exitCode)}`, "close 03e8"]);
  expect(translator.over).toBe(true);
});

test("a terminal has one output and a size", () => {
  const { heard, open, say } = conversation({ stdin: true, stdout: true, stderr: false, tty: true });
  expect(heard.server()).toEqual(["open 1", "open 3", "open 5", "open 7"]);
  open(1, 3, 5, 7);
  say(4, ...utf8('{"Width":80}'));
  expect(heard.server()).toEqual(['7:{"Width":80}']);
});

test("a connection that ends without a status is a failure, told once", () => {
  const { translator, heard, open } = conversation();
  open(1, 3, 5, 7);
  translator.serverEnded();
  translator.serverEnded();
  const lines = heard.client();
  expect(lines).toHaveLength(2);
  expect(JSON.parse(lines[0]?.slice(2) ?? "")).toMatchObject({ status: "Failure", reason: "InternalError" });
});

test("a client that breaks the protocol is told so, and nothing of it goes on", () => {
  const { translator, heard, open } = conversation();
  heard.server();
  open(1, 3, 5, 7);
  translator.fromClient(new Uint8Array([0x82, 2, 0, 65]));
  expect(heard.client()).toEqual(["close 03ea"]);
  expect(heard.server()).toEqual([]);
});
