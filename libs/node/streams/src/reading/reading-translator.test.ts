// Proves that a log arrives as messages, in both forms, and that the connection ends when the log does.
import { toHex, utf8 } from "@keelson/base";
import { expect, test } from "vitest";
import { type ReadingProtocol, ReadingTranslator } from "./reading-translator.ts";

function frames(protocol: ReadingProtocol): readonly string[] {
  const translator = new ReadingTranslator(protocol);
  translator.fromServer(utf8("hi\n"));
  translator.serverEnded();
  expect(translator.over).toBe(true);
  return translator.takeForClient().map(toHex);
}

test("one binary message for each piece, then the end", () => {
  expect(frames("binary.k8s.io")).toEqual(["820368690a", "880203e8"]);
});

test("text, for clients that have no bytes", () => {
  expect(frames("base64.binary.k8s.io")).toEqual([`8104${toHex(utf8("aGkK"))}`, "880203e8"]);
});

test("a client that leaves ends it", () => {
  const translator = new ReadingTranslator("binary.k8s.io");
  translator.fromClient(Uint8Array.of(0x88, 0x82, 0, 0, 0, 0, 0x03, 0xe8));
  expect(translator.over).toBe(true);
});
