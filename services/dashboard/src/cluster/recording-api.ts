// The client of a recorder, whose absence is a gap of the history and no fault of the cluster.
import { AppError } from "@keelson/base";
import { announcementsPath } from "@keelson/history/router";
import type { HttpClientRequest, HttpClientResponse } from "@keelson/ports";
import { probeTimeoutMs } from "../limits.ts";
import { Api } from "./api.ts";
import { recorderDown } from "./probe.ts";

export class RecordingApi extends Api {
  /** A write waits for its announcement, so a recorder that hangs gets little time for that. */
  override async request(request: HttpClientRequest): Promise<HttpClientResponse> {
    try {
      return await super.request(
        request.target === announcementsPath ? { ...request, timeoutMs: probeTimeoutMs } : request,
      );
    } catch (error) {
      throw error instanceof AppError && error.code.startsWith("net.") ? recorderDown() : error;
    }
  }
}
