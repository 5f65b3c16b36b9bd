// The connection of a history command to an API server, which is a cluster's or that of an exported file.
import { randomUUID } from "node:crypto";
import { createNodeHttpClient } from "@keelson/adapters/http";
import { createNodeClock, productVersion } from "@keelson/adapters/node";
import { AppError, toHeaderValue } from "@keelson/base";
import { ApiTransport, type ClientConfig, type TransportOptions } from "@keelson/control";
import type { RecordingStatus } from "@keelson/history";
import { HistoryClient } from "@keelson/history/client";
import { RecordingRouter } from "@keelson/history/router";
import type { HttpClientRequest, HttpClientResponse, HttpHeaders } from "@keelson/ports";

export type ConnectionOptions = {
  /** Recorded with each write, such as `keelson undo`. */
  readonly command: string;
  /** The user to impersonate. */
  readonly as: string | undefined;
  /** Set if the server is a recording, and the command also uses the recorded cluster. */
  readonly cluster?: ClientConfig | undefined;
  /** Set if the history is a recording: what it lacks. */
  readonly recording?: RecordingStatus | undefined;
  /** Whether the server shows an export or a backup. The configuration has a namespace if that is all it holds. */
  readonly isFile?: boolean;
  /** Gets what the user should know: that the server is indexing, or that an answer lacks withheld versions. */
  readonly onNotice?: (message: string) => void;
  readonly onClose?: () => Promise<void>;
};

const timeoutMs = 70_000;

export class Connection extends HistoryClient {
  /** The namespace of the kubeconfig's context. */
  readonly namespace: string;
  /** Set if the history is a recording: what it lacks. */
  readonly recording: RecordingStatus | undefined;
  readonly isFile: boolean;
  readonly #onClose: ConnectionOptions["onClose"];
  readonly #cluster: RecordedCluster | undefined;

  constructor(
    config: ClientConfig,
    { command, as, cluster, recording, isFile = false, onNotice, onClose }: ConnectionOptions,
  ) {
    const headers = {
      "user-agent": `keelson/${productVersion}`,
      "keelson-command": command,
      "keelson-session": randomUUID(),
      ...(as !== undefined && { "impersonate-user": toHeaderValue(as) }),
    };
    const options = { http: createNodeHttpClient(), clock: createNodeClock(), headers, timeoutMs };
    const own = new ApiTransport(config, options);
    const recorded = cluster && new RecordedCluster(cluster, options, own);
    super(recorded ?? own, onNotice);
    this.#cluster = recorded;
    this.namespace = cluster?.namespace ?? config.namespace ?? "default";
    this.recording = recording;
    this.isFile = isFile;
    this.#onClose = onClose;
  }

  /** Whether objects and logs come from a running cluster, and not from a recording or a file. */
  get isLive(): boolean {
    return !this.isFile && (this.recording === undefined || this.#cluster !== undefined);
  }

  /** Writes that a recording has missed. */
  get unrecordedWrites(): number {
    return this.#cluster?.router.unrecordedWrites ?? 0;
  }

  /** The revision that WHEN names. With `start`, a time before the cluster's creation is its beginning. */
  async revisionOf(when: string, { start = false } = {}): Promise<number> {
    if (when === "" || when.includes("/"))
      throw new AppError("cli.usage", `${JSON.stringify(when)} is not a revision, a time or a tag`);
    return (await this.get<{ revision: number }>(`revisions/${encodeURIComponent(when)}`, { start })).revision;
  }

  async close(): Promise<void> {
    this.api.close();
    this.#cluster?.router.recording.close();
    await this.#onClose?.();
  }
}

/** A cluster whose history is in a recording. */
class RecordedCluster extends ApiTransport {
  readonly router: RecordingRouter;
  readonly #commandHeaders: HttpHeaders;

  constructor(config: ClientConfig, options: TransportOptions, recording: ApiTransport) {
    super(config, options);
    this.#commandHeaders = options.headers;
    this.router = new RecordingRouter(recording, (request) => super.request(request));
  }

  override request(request: HttpClientRequest): Promise<HttpClientResponse> {
    return this.router.request({ ...request, headers: { ...this.#commandHeaders, ...request.headers } });
  }
}
