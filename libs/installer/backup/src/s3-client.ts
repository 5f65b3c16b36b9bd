// Signed requests to one bucket of an S3-compatible service, with bounded retries and timeouts. It contacts the given
// endpoint only, or its proxy: it follows no redirect and asks no metadata service for credentials.
import { createHash } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { Http1Pool } from "@keelson/adapters/http1-pool";
import { AppError, backoffMs, messageOf } from "@keelson/base";
import { AwsV4Signer } from "aws4fetch";
import { ChunkReader } from "./chunks.ts";
import { s3AttemptsMax, s3DocumentBytesMax, s3IdleMs, s3RetryDelayMs } from "./limits.ts";
import { rootOf, textOf, type XmlElement } from "./s3-xml.ts";

export type S3Access = {
  /** `https://host[:port][/path]`, without a final slash. Buckets are addressed by path. */
  readonly endpoint: string;
  readonly region: string;
  /** PEM certificates that replace the system's CAs. */
  readonly ca?: string;
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
};

export type S3Request = {
  readonly method: "GET" | "PUT" | "POST" | "DELETE";
  /** Absent for the bucket itself. */
  readonly key?: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
  readonly signal?: AbortSignal | undefined;
};

export type S3Document = {
  /** The root element of the body. It is undefined if the body is empty or not XML. */
  readonly xml: XmlElement | undefined;
  readonly etag: string | undefined;
  /** The version that the request made. A bucket without versioning names none. */
  readonly versionId: string | undefined;
};

const renewToken =
  "the temporary credentials have expired or are not valid: get new ones, or unset AWS_SESSION_TOKEN and use a " +
  "long-lived access key. A continuous or scheduled backup keeps the credentials that it was set with, so set it again";
const nameRegion = "the bucket may be in another region: check --s3-region and --s3-endpoint";

/** Remedies for the error codes whose cause is not the one that their HTTP status suggests. */
const remedyByCode: ReadonlyMap<string, string> = new Map([
  ["ExpiredToken", renewToken],
  ["InvalidToken", renewToken],
  ["InvalidTokenId", renewToken],
  ["TokenRefreshRequired", renewToken],
  ["AuthorizationHeaderMalformed", nameRegion],
  ["PermanentRedirect", nameRegion],
  ["RequestTimeTooSkewed", "correct this machine's clock"],
  ["InvalidObjectState", "the object was moved to an archive storage class: restore it there first"],
  ["QuotaExceeded", "raise the bucket's quota, or free some space"],
  ["XMinioAdminBucketQuotaExceeded", "raise the bucket's quota, or free some space"],
]);

export class S3Client {
  readonly #access: S3Access;
  readonly #bucket: string;
  readonly #pool: Http1Pool;
  /** A signature is valid near the service's time only, which it tells when it refuses one. */
  #clockOffsetMs = 0;

  constructor(access: S3Access, bucket: string) {
    this.#access = access;
    this.#bucket = bucket;
    this.#pool = new Http1Pool(new URL(access.endpoint), { ca: access.ca }, "environment");
  }

  /** Throws AppError `backup.bucket-unreachable`, `backup.bucket-denied`, `backup.bucket-failed` or `backup.not-found`. */
  call(request: S3Request): Promise<S3Document> {
    return this.#retried(request, async () => {
      const response = await this.#send(request);
      const xml = await documentOf(response);
      // Completing an upload can fail after the status 200 was sent.
      if (!isSuccess(response) || xml?.name === "Error") throw this.#refusal(request, response, xml);
      return { xml, etag: response.headers.etag, versionId: response.headers["x-amz-version-id"]?.toString() };
    });
  }

  /** An object's bytes. A broken connection is resumed where it ended, and attempts count from the last progress. */
  async *download(key: string, signal: AbortSignal | undefined): AsyncGenerator<Uint8Array> {
    let offset = 0;
    for (let attempt = 1; ; attempt++) {
      const request: S3Request = {
        method: "GET",
        key,
        signal,
        headers: offset > 0 ? { range: `bytes=${offset}-` } : {},
      };
      try {
        const response = await this.#send(request);
        if (response.statusCode !== (offset > 0 ? 206 : 200))
          throw this.#refusal(request, response, await documentOf(response));
        for await (const bytes of response as AsyncIterable<Uint8Array>) {
          offset += bytes.length;
          attempt = 1;
          yield bytes;
        }
        return;
      } catch (error) {
        await this.#awaitRetry(error, attempt, signal);
      }
    }
  }

  async #retried<T>({ signal }: S3Request, run: () => Promise<T>): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await run();
      } catch (error) {
        await this.#awaitRetry(error, attempt, signal);
      }
    }
  }

  /** Throws when the error is final or the attempts are used up. */
  async #awaitRetry(error: unknown, attempt: number, signal: AbortSignal | undefined): Promise<void> {
    signal?.throwIfAborted();
    const failure = error instanceof AppError ? error : this.#unreachable(error);
    if (!failure.retryable || attempt >= s3AttemptsMax) throw failure;
    await sleep(backoffMs(attempt, s3RetryDelayMs, Infinity));
  }

  async #send({ method, key, query = {}, headers = {}, body, signal }: S3Request): Promise<IncomingMessage> {
    const { endpoint, ca: _, ...credentials } = this.#access;
    const path = [this.#bucket, ...(key?.split("/") ?? [])].map(encode).join("/");
    const search = Object.entries(query).map(([name, value]) => `${name}=${encode(value)}`);
    const url = new URL(`${endpoint}/${path}${search.length > 0 ? "?" : ""}${search.join("&")}`);
    const digest = createHash("sha256").update(body ?? "");
    const signed = await new AwsV4Signer({
      ...credentials,
      service: "s3",
      method,
      url: url.href,
      headers: { ...headers, ...checksumOf(body), "x-amz-content-sha256": digest.digest("hex") },
      datetime: new Date(Date.now() + this.#clockOffsetMs).toISOString().replace(/[-:]|\.\d+/g, ""),
    }).sign();
    return new Promise((resolve, reject) => {
      const options = { method, headers: Object.fromEntries(signed.headers), signal, timeout: s3IdleMs };
      const call = this.#pool.request({ ...options, path: url.pathname + url.search });
      call.on("response", resolve);
      call.on("timeout", () => call.destroy(new Error(`no answer for ${s3IdleMs / 1000} s`)));
      call.on("error", reject);
      call.end(body);
    });
  }

  #unreachable(error: unknown): AppError {
    const { code = "" } = error as NodeJS.ErrnoException;
    const isTls = /CERT|SIGNATURE|ISSUER|INVALID_(CA|PURPOSE)/.test(code);
    const remedy = isTls ? "name its CA with --s3-ca-file" : "check --s3-endpoint and the network";
    const text = `cannot reach ${this.#access.endpoint}: ${messageOf(error).trim() || code}; ${remedy}`;
    return new AppError("backup.bucket-unreachable", text, { cause: error, retryable: !isTls });
  }

  #refusal({ method, key }: S3Request, response: IncomingMessage, document: XmlElement | undefined): AppError {
    const { statusCode: status = 0, headers } = response;
    const { endpoint } = this.#access;
    const code = textOf(document, "Code") ?? `status ${status}`;
    const target = `s3://${this.#bucket}/${key ?? ""}`;
    if (code === "NoSuchBucket")
      return new AppError(
        "backup.not-found",
        `${endpoint} has no bucket ${this.#bucket}; create it, or check the name`,
      );
    if (code === "NoSuchLifecycleConfiguration")
      return new AppError("backup.not-found", `the bucket ${this.#bucket} has no lifecycle rules`);
    if (code === "NoSuchKey" || code === "NoSuchUpload")
      return new AppError("backup.not-found", `${target} does not exist; keelson backup list shows what does`);
    const reason = `${code} ${textOf(document, "Message") ?? ""}`.replace(/\p{Cc}/gu, " ").trim();
    const text = `${endpoint} refused ${method} ${target} (${reason.slice(0, 300)})`;
    const offsetMs = Date.parse(headers.date ?? "") - Date.now();
    const isSkewed = Math.abs(offsetMs - this.#clockOffsetMs) > 60_000;
    if (isSkewed) this.#clockOffsetMs = offsetMs;
    const known = code.startsWith("KMS.")
      ? "check the bucket's KMS key, and the permissions on it"
      : remedyByCode.get(code);
    if (status === 401 || status === 403 || known === renewToken) {
      const remedy = known ?? "check AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and the key's permissions on the bucket";
      return new AppError("backup.bucket-denied", `${text}; ${remedy}`, { retryable: isSkewed });
    }
    const isTransient =
      status >= 500 || [200, 408, 429].includes(status) || ["RequestTimeout", "BadDigest"].includes(code);
    const remedy =
      known ?? (isTransient ? "check the service and its free space" : "check --s3-endpoint and --s3-region");
    return new AppError("backup.bucket-failed", `${text}; ${remedy}`, { retryable: isTransient || isSkewed });
  }
}

/** A bucket with Object Lock takes no object or part without one. MD5 is the checksum that every S3 service knows. */
function checksumOf(body: Uint8Array | undefined): Readonly<Record<string, string>> {
  return body === undefined ? {} : { "content-md5": createHash("md5").update(body).digest("base64") };
}

function isSuccess({ statusCode = 0 }: IncomingMessage): boolean {
  return statusCode >= 200 && statusCode < 300;
}

async function documentOf(response: IncomingMessage): Promise<XmlElement | undefined> {
  const reader = new ChunkReader(response);
  const bytes = await reader.read(s3DocumentBytesMax + 1);
  await reader.close();
  if (bytes.length <= s3DocumentBytesMax) return rootOf(bytes.toString("utf8"));
  throw new AppError("backup.bucket-failed", "the response is too large for S3; check --s3-endpoint");
}

/** RFC 3986, as Signature Version 4 requires. */
function encode(text: string): string {
  return encodeURIComponent(text).replace(/[!'()*]/g, (mark) => `%${mark.charCodeAt(0).toString(16).toUpperCase()}`);
}
