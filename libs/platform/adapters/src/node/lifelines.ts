// The Lifelines port over the health endpoint: one HTTP response that the server never ends. When it breaks, the
// follower reconnects. A refused connection or a different boot id proves that the process has exited; anything else
// may be a network fault. A follower in the same network namespace needs no earlier contact, since the address means
// the same to both.
import { readFileSync, readlinkSync } from "node:fs";
import type { Lifeline, Lifelines, OnBeat } from "@keelson/ports";
import { get } from "../http/node-http.ts";
import { type LifelineFollowers, lifelinePath, splitAddress } from "./health-server.ts";

/** Timeout for connecting and receiving the boot id. */
const answerLimitMs = 1_000;
/** Delay between inconclusive attempts. */
const retryMs = 250;
/** The longest line: a boot id or a number. */
const lineBytesMax = 64;

/** `followers` are the clients of `own`. */
export function createNodeLifelines(own: Lifeline | undefined, followers?: LifelineFollowers): Lifelines {
  return {
    own,
    follow: (lifeline, ended, beat) => {
      const isSameNetwork = lifeline.network !== undefined && lifeline.network === own?.network;
      const held = new Held(lifeline, isSameNetwork, ended, beat);
      return { close: () => held.close() };
    },
    beat: (patienceMs) => followers?.beat(patienceMs) ?? 0,
  };
}

/** A unique id of this process's kernel and network namespace; undefined if the system does not provide one. */
export function networkHere(): string | undefined {
  try {
    const kernel = readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim();
    const namespace = /\d+/.exec(readlinkSync("/proc/self/ns/net"))?.[0];
    return namespace === undefined ? undefined : `${kernel}/${namespace}`;
  } catch {
    return undefined; // not Linux, or not allowed to look
  }
}

type Sign = "same" | "other" | "refused" | "unknown";

class Held {
  readonly #lifeline: Lifeline;
  readonly #ended: () => void;
  readonly #beat: OnBeat;
  #closed = false;
  /** Whether the address is known to refer to the followed process from here. */
  #known: boolean;
  #drop: (() => void) | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(lifeline: Lifeline, known: boolean, ended: () => void, beat: OnBeat = () => undefined) {
    this.#beat = beat;
    this.#lifeline = lifeline;
    this.#known = known;
    this.#ended = ended;
    this.#hold();
  }

  close(): void {
    this.#closed = true;
    clearTimeout(this.#timer);
    this.#drop?.();
  }

  #hold(): void {
    let first: Sign = "unknown";
    let over = false;
    const [host, port] = splitAddress(this.#lifeline.address);
    const request = get({ host, port, path: `${lifelinePath}?beats`, agent: false }, (response) => {
      let told = "";
      response.setEncoding("utf8");
      response.on("data", (text: string) => {
        const lines = (told + text).split("\n");
        told = (lines.pop() ?? "").slice(0, lineBytesMax);
        for (const line of lines) {
          if (first === "same") this.#beat(Number(line));
          if (first !== "unknown") continue;
          clearTimeout(limit);
          first = line.trim() === this.#lifeline.boot ? "same" : "other";
          if (first === "same") this.#known = true;
          else request.destroy();
        }
      });
      response.once("error", () => end());
      response.once("close", () => end());
    });
    const limit = setTimeout(() => request.destroy(), answerLimitMs);
    const end = (sign: Sign = first): void => {
      clearTimeout(limit);
      if (over) return;
      over = true;
      if (!this.#closed) this.#beat(undefined);
      this.#judge(sign);
    };
    request.once("error", (error: NodeJS.ErrnoException) => end(error.code === "ECONNREFUSED" ? "refused" : first));
    request.once("close", () => end());
    this.#drop = () => request.destroy();
  }

  /** Decides what a closed connection means, given what it had received (`sign`). */
  #judge(sign: Sign): void {
    if (this.#closed) return;
    if ((sign === "refused" || sign === "other") && this.#known) {
      this.close();
      this.#ended();
    } else if (sign === "same") this.#hold(); // the connection broke: reconnect to see who is there now
    else this.#timer = setTimeout(() => this.#hold(), retryMs).unref();
  }
}
