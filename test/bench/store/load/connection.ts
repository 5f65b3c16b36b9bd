// One HTTP/2 connection on which a fixed number of requests is kept in flight: when an answer has come, the next request goes.
import type { Connection, MessageHead, StreamReceiver } from "@keelson/http2";
import { type BareConnection, connectBare } from "../bare-connection.ts";
import { answerStartBytes, readAnswerStart } from "./answer-start.ts";
import type { NextRequest, Request } from "./requests.ts";

export interface Run {
  readonly next: NextRequest;
  /** Asked when everything before has been answered: whether one more request is to be sent. After false it is not asked again. */
  take(): boolean;
  failed(error: Error): void;
}

export class LoadConnection {
  readonly #bare: BareConnection;
  #run: Run | undefined;

  constructor(port: number) {
    this.#bare = connectBare(port, (error) => this.#run?.failed(error));
  }

  begin(run: Run, inFlight: number): void {
    this.#run = run;
    for (let i = 0; i < inFlight; i++) new Slot(this.#bare.connection, run).ask();
  }

  close(): void {
    this.#run = undefined;
    this.#bare.socket.destroy();
  }
}

/** One request after the other. */
class Slot implements StreamReceiver {
  readonly #connection: Connection;
  readonly #run: Run;
  readonly #start = new Uint8Array(answerStartBytes);
  #request: Request | undefined;
  #received = 0;

  constructor(connection: Connection, run: Run) {
    this.#connection = connection;
    this.#run = run;
  }

  ask(): void {
    if (!this.#run.take()) return;
    const request = this.#run.next();
    this.#request = request;
    this.#received = 0;
    this.#connection.open(request.head, this).last(request.body);
  }

  onHead(head: MessageHead, ended: boolean): void {
    if (ended) this.onTrailers(head);
  }

  onData(bytes: Uint8Array, start: number, end: number): void {
    if (this.#received < answerStartBytes) {
      const part = bytes.subarray(start, Math.min(end, start + answerStartBytes - this.#received));
      this.#start.set(part, this.#received);
    }
    this.#received += end - start;
  }

  onTrailers({ headers }: MessageHead): void {
    const status = headers["grpc-status"];
    if (status !== "0") {
      this.#run.failed(new Error(`refused with status ${status}: ${headers["grpc-message"] ?? ""}`));
      return;
    }
    try {
      this.#request?.onAnswer?.(readAnswerStart(this.#start));
    } catch (error) {
      this.#run.failed(error as Error);
      return;
    }
    this.ask();
  }

  onReset(code: number): void {
    this.#run.failed(new Error(`a request was reset with code ${code}`));
  }

  onDrain(): void {}
}
