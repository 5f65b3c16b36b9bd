// The connection of a history command to an API server, which is a cluster's or that of an exported file.
import { randomUUID } from "node:crypto";
import { createNodeHttpClient } from "@keelson/adapters/http";
import { createNodeClock, productVersion } from "@keelson/adapters/node";
import { AppError } from "@keelson/base";
import { ApiTransport, type ClientConfig } from "@keelson/control";
import { HistoryClient } from "@keelson/history/client";

export type ConnectionOptions = {
  /** Recorded with each write, such as `keelson undo`. */
  readonly command: string;
  /** The user to impersonate. */
  readonly as: string | undefined;
  readonly onIndexing?: (message: string) => void;
  readonly onClose?: () => Promise<void>;
};

const timeoutMs = 70_000;

export class Connection extends HistoryClient {
  /** The namespace of the kubeconfig's context. */
  readonly namespace: string;
  readonly #onClose: ConnectionOptions["onClose"];

  constructor(config: ClientConfig, { command, as, onIndexing, onClose }: ConnectionOptions) {
    const headers = {
      "user-agent": `keelson/${productVersion}`,
      "keelson-command": command,
      "keelson-session": randomUUID(),
      ...(as !== undefined && { "impersonate-user": as }),
    };
    super(
      new ApiTransport(config, { http: createNodeHttpClient(), clock: createNodeClock(), headers, timeoutMs }),
      onIndexing,
    );
    this.namespace = config.namespace ?? "default";
    this.#onClose = onClose;
  }

  /** The revision that WHEN names. With `start`, a time before the cluster's creation is its beginning. */
  async revisionOf(when: string, { start = false } = {}): Promise<number> {
    if (when === "" || when.includes("/"))
      throw new AppError("cli.usage", `${JSON.stringify(when)} is not a revision, a time or a tag`);
    return (await this.get<{ revision: number }>(`revisions/${encodeURIComponent(when)}`, { start })).revision;
  }

  async close(): Promise<void> {
    this.api.close();
    await this.#onClose?.();
  }
}
