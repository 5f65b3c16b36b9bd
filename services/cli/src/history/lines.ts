// Splits a stream of JSON lines. Node's readline also splits at U+2028, which JSON leaves unescaped in strings.
import { TextDecoder } from "node:util";
import { AppError } from "@keelson/base";

/** Far more than two versions of the largest object. */
const lineLengthMax = 32 * 1024 * 1024;

export async function* linesOf(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<string, void> {
  const decoder = new TextDecoder();
  let rest = "";
  for await (const piece of pieces) {
    const [first = "", ...others] = decoder.decode(piece, { stream: true }).split("\n");
    const lines = [rest + first, ...others];
    rest = lines.pop() ?? "";
    if (rest.length > lineLengthMax) throw new AppError("cli.history", "a line is longer than 32 MiB");
    yield* lines;
  }
  if (rest !== "") yield rest;
}
