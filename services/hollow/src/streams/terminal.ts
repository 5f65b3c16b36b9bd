// The part of a terminal driver that a shell needs: echo, line editing, Ctrl-C and Ctrl-D.
import { concatBytes, text, utf8 } from "@keelson/base";
import { scriptLengthMax } from "../limits.ts";

export type TerminalEvent =
  | { readonly kind: "echo" | "line"; readonly bytes: Uint8Array }
  | { readonly kind: "interrupt" | "end" };

const keys = { interrupt: 0x03, end: 0x04, backspace: 0x08, lineFeed: 0x0a, enter: 0x0d, delete: 0x7f } as const;

export class Terminal {
  #line: number[] = [];

  /** Returns what the keys cause, in order. */
  type(bytes: Uint8Array): readonly TerminalEvent[] {
    return [...bytes].flatMap((key) => this.#press(key));
  }

  #press(key: number): readonly TerminalEvent[] {
    const line = this.#line;
    switch (key) {
      case keys.enter:
      case keys.lineFeed:
        this.#line = [];
        return [echo("\r\n"), { kind: "line", bytes: Uint8Array.of(...line, keys.lineFeed) }];
      case keys.interrupt:
        this.#line = [];
        return [echo("^C\r\n"), { kind: "interrupt" }];
      case keys.end:
        return line.length === 0 ? [{ kind: "end" }] : [];
      case keys.backspace:
      case keys.delete:
        this.#line = [...utf8(text(Uint8Array.from(line)).replace(/.$/su, ""))];
        return line.length === 0 ? [] : [echo("\b \b")];
      default:
        if (key < 0x20 || line.length >= scriptLengthMax) return [];
        line.push(key);
        return [{ kind: "echo", bytes: Uint8Array.of(key) }];
    }
  }
}

/** A terminal returns the carriage at each line feed. */
export function forTerminal(bytes: Uint8Array): Uint8Array {
  const parts: Uint8Array[] = [];
  let start = 0;
  for (let at = bytes.indexOf(keys.lineFeed); at >= 0; at = bytes.indexOf(keys.lineFeed, at + 1)) {
    parts.push(bytes.subarray(start, at), Uint8Array.of(keys.enter));
    start = at;
  }
  return concatBytes([...parts, bytes.subarray(start)]);
}

function echo(characters: string): TerminalEvent {
  return { kind: "echo", bytes: utf8(characters) };
}
