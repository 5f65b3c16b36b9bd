// The lines of `keelson status` on how far back the history reaches.
import { createNodeHttpClient } from "@keelson/adapters/http";
import { createNodeClock, createNodeTerminal, readTextFile } from "@keelson/adapters/node";
import { humanAge } from "@keelson/api";
import { AppError } from "@keelson/base";
import { ApiTransport, loadUserKubeconfig } from "@keelson/control";
import type { Retention } from "@keelson/history";
import { HistoryClient } from "@keelson/history/client";
import { printable } from "./output.ts";

/** The status is needed most when the API server does not answer. */
const timeoutMs = 1_500;

/** Undefined if the cluster does not say: it is down, runs on etcd, or the user may not ask. */
export function readRetention(kubeconfigs: readonly string[]): Promise<Retention | undefined> {
  return askQuickly<Retention>(kubeconfigs, "retention");
}

/** A resource of the history API, or undefined if there is no such answer soon. */
export async function askQuickly<Answer>(
  kubeconfigs: readonly string[],
  resource: string,
): Promise<Answer | undefined> {
  let api: ApiTransport | undefined;
  try {
    const config = loadUserKubeconfig(kubeconfigs, { readFile: readTextFile, terminal: createNodeTerminal() });
    api = new ApiTransport(config, { http: createNodeHttpClient(), clock: createNodeClock(), headers: {}, timeoutMs });
    return await new HistoryClient(api).get<Answer>(resource);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return undefined;
  } finally {
    api?.close();
  }
}

export function retentionLines({ oldest, archive, warnings }: Retention, nowMs: number): readonly string[] {
  const { revision, atMs } = oldest;
  const time = atMs === undefined ? "" : `, ${new Date(atMs).toISOString().slice(0, 19).replace("T", " ")} UTC`;
  const age = atMs === undefined ? "" : ` (${humanAge(Math.max(0, nowMs - atMs))} ago)`;
  const limits = archive === undefined ? "" : `; ${limitsOf(archive)}`;
  return [
    `history: since revision ${revision}${time}${age}${limits}`,
    ...warnings.map((warning) => `warning: ${printable(warning)}`),
  ];
}

function limitsOf({ bytes, bytesMax, retentionMs }: NonNullable<Retention["archive"]>): string {
  const kept = retentionMs === 0 ? "keeps all" : `keeps ${humanAge(retentionMs)}`;
  const mebibytes = (size: number): number => Math.ceil(size / 1024 / 1024);
  return `${kept}; the archive has ${mebibytes(bytes)}${bytesMax === 0 ? "" : ` of ${mebibytes(bytesMax)}`} MiB`;
}
