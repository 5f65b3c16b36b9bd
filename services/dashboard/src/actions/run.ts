// One execution of a plan. Every write goes through it, so that none is sent after the user has stopped it, and so that
// it can say how far it got.
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { fieldAt, type JsonObject } from "@keelson/api";
import { AppError } from "@keelson/base";
import { ApiError, type ApiResponse } from "@keelson/control";
import type { Api } from "../cluster/api.ts";
import { retryMs } from "../limits.ts";
import { ClusterChanged } from "./action.ts";

export type Progress = {
  /** The indexes of the steps that are complete. */
  readonly completed: readonly number[];
  /** What it is waiting for, as sentences. */
  readonly waiting: readonly string[];
};

export type RunOptions = {
  /** The name of the action. */
  readonly name: string;
  readonly reason: string;
  /** Aborts when the user stops the action, or the browser is gone. */
  readonly signal: AbortSignal;
};

/** Its writes count as one command in the history, so that one undo takes all of them back. */
export class Run {
  readonly command: string;
  readonly reason: string;
  readonly signal: AbortSignal;
  progress: Progress = { completed: [], waiting: [] };
  /** Writes that the cluster has accepted. */
  accepted = 0;
  /** Writes that may or may not have taken effect. */
  unanswered = 0;
  readonly #api: Api;
  readonly #session = randomUUID();
  readonly #pending = new Set<Promise<unknown>>();

  constructor(api: Api, { name, reason, signal }: RunOptions) {
    this.#api = api;
    this.command = `dashboard ${name}`;
    this.reason = reason;
    this.signal = signal;
  }

  /** Resolves with any response. */
  async send(method: string, path: string, body?: JsonObject, reason = this.reason): Promise<ApiResponse> {
    this.signal.throwIfAborted();
    const why = encodeURIComponent(reason.toWellFormed());
    const headers = {
      "keelson-command": this.command,
      "keelson-session": this.#session,
      ...(why !== "" && { "keelson-why": why }),
    };
    const sent = this.#api.send(method, path, body, headers);
    if (method === "GET" || path.includes("dryRun=") || fieldAt(body, "dryRun") !== undefined) return sent;
    const counted = sent.then(
      ({ code }) => {
        if (code < 300) this.accepted++;
        else if (code >= 500) this.unanswered++;
      },
      (error: unknown) => {
        const isUnsent = error instanceof AppError && error.code === "net.unreachable";
        if (!isUnsent) this.unanswered++;
      },
    );
    this.#pending.add(counted);
    await counted;
    this.#pending.delete(counted);
    return sent;
  }

  /** Makes the one write of a step. Throws ClusterChanged if a precondition fails, and ApiError for another rejection. */
  async write(step: number, { method, path, body }: Write): Promise<void> {
    const response = await this.send(method, path, body);
    if (response.code === 409 || response.code === 404) throw new ClusterChanged("the object has changed");
    if (response.code >= 300) throw new ApiError(response);
    this.complete(step);
  }

  complete(step: number): void {
    const { completed, waiting } = this.progress;
    if (!completed.includes(step)) this.progress = { completed: [...completed, step], waiting };
  }

  waitFor(waiting: readonly string[]): void {
    this.progress = { ...this.progress, waiting };
  }

  /** Rejects when the run is stopped. */
  sleep(ms = retryMs): Promise<void> {
    return sleep(ms, undefined, { signal: this.signal });
  }

  /** Resolves once every write that was sent has been answered, or has failed. */
  async settled(): Promise<void> {
    await Promise.all(this.#pending);
    // The step of the last write is marked as complete in the same turn of the event loop.
    await sleep(0);
  }
}

type Write = { readonly method: string; readonly path: string; readonly body: JsonObject };
