// A mirror of a relay's stream that reads it with `followNats`, as a user's program does.
import type { JsonObject } from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";
import { followNats, type FollowNatsOptions } from "../../libs/history/change-feed/src/library/mod.ts";
import { type Mirror, MirrorState } from "../checkers/mirrors.ts";

export class FeedMirror implements Mirror {
  readonly name: string;
  readonly #options: FollowNatsOptions;
  readonly #state = new MirrorState();
  #gaps = 0;
  #abort = new AbortController();
  #reading: Promise<void> | undefined;

  constructor(name: string, options: FollowNatsOptions) {
    this.name = name;
    this.#options = options;
  }

  start(): void {
    this.#abort = new AbortController();
    this.#reading = this.#read(this.#abort.signal);
  }

  async stop(): Promise<void> {
    this.#abort.abort();
    await this.#reading;
  }

  objects(): readonly JsonObject[] {
    return [...this.#state.objects.values()];
  }

  gaps(): number {
    return this.#gaps;
  }

  violations(): readonly string[] {
    const { violations, resets } = this.#state;
    const hasResetInVain = this.#options.repair !== undefined && resets > 1;
    return hasResetInVain
      ? [...violations, `it was reset ${resets - 1} times, although it may use the API`]
      : violations;
  }

  async #read(signal: AbortSignal): Promise<void> {
    const onRetry = (error: Error): void => {
      if (error instanceof AppError && error.code === "feed.gap") this.#gaps++;
    };
    try {
      for await (const event of followNats<JsonObject>({
        ...this.#options,
        cursor: this.#state.cursor,
        signal,
        onRetry,
      }))
        this.#state.apply(event);
    } catch (error) {
      if (!signal.aborted) this.#state.violations.push(`it has ended: ${messageOf(error)}`);
    }
  }
}
