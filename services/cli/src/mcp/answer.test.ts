// Proves that an answer is bounded whatever the cluster holds, says when it is incomplete, and hides no text from a reader.
import { expect, test } from "vitest";
import { answerOf } from "./answer.ts";

const cluster = { context: "production", server: "https://127.0.0.1:1" };
const framing = { nonce: "0123456789ab", howToGoOn: (lastLine: number) => `Go on after ${lastLine}.` };

test.each(["x", '"', "\\", "€", "😀", "\u0007", "\u{e0041}"])("an answer full of %j stays under 8 KB", (character) => {
  for (const length of [0, 1, 50, 999, 100_000]) {
    const text = `.${character.repeat(length)}\n`.repeat(length > 1_000 ? 20 : 5_000);
    const answer = answerOf({ out: text, err: text, cluster }, framing);
    expect(Buffer.byteLength(JSON.stringify(answer.text))).toBeLessThan(7_800);
    expect(answer.isWhole).toBe(false);
    expect(answer.text.isWellFormed()).toBe(true);
  }
});

test("remarks survive a result that is cut, and the server's own words follow the frame", () => {
  const { text } = answerOf({ out: "line\n".repeat(5_000), err: "the recording has a gap\n", cluster }, framing);
  expect(text).toMatch(
    /line\nthe recording has a gap\n<\/cluster-data-0123456789ab>\n.*incomplete.* Go on after \d+\.$/,
  );
});

test("one line that is cut makes an answer not whole", () => {
  expect(answerOf({ out: "x".repeat(1_000), err: "", cluster }, framing).isWhole).toBe(true);
  expect(answerOf({ out: "x".repeat(1_001), err: "", cluster }, framing).isWhole).toBe(false);
});

test("invisible characters are spelled out", () => {
  const { text } = answerOf({ out: "a\u{e0041}\u200b\u001b\n", err: "", cluster }, framing);
  expect(text).toContain(String.raw`a\u{e0041}\u{200b}\u001b`);
});

test("every page of an answer names the cluster", () => {
  const { text } = answerOf({ out: "one\ntwo\n", err: "", cluster }, { ...framing, skipLines: 1 });
  expect(text).toContain("\nCluster: production (https://127.0.0.1:1)\ntwo\n");
});
