// The calls that an importing member serves on its peer URL. Only imports of one release speak to each other, and nothing
// of it is stored, so the messages are JSON and no part of the store's gRPC API.
import { AppError, decodeBase64Loose, encodeBase64, type Init, messageOf, must, text, utf8 } from "@keelson/base";
import type { ImportEnd } from "@keelson/etcd";
import {
  type RpcCallContext,
  type RpcChannel,
  RpcError,
  type RpcMethod,
  type RpcRegistration,
  rpcStatus,
  unary,
} from "@keelson/ports";
import type { EventDetail } from "./last-events.ts";
import { commitMs } from "./limits.ts";

export type ImportPhase = "loading" | "comparing" | "ready" | "switched";

export type ImportStatus = {
  readonly name: string;
  readonly phase: ImportPhase;
  readonly revision: number;
  readonly keys: number;
  readonly release: string;
  /** The IDs of the new cluster and of etcd, in hex. */
  readonly clusterId: string;
  readonly sourceId: string;
};

/** etcd must have taken no write for `quietMs` before the members switch. */
export type SwitchRequest = { readonly quietMs?: number };

export type Quietness = {
  /** A list of the keys that were written in the quiet period, for a message. It is empty if there are none. */
  readonly keys: string;
  /** How long a switch would have to wait if nothing more is written. */
  readonly waitMs: number;
};

export type SwitchResult = Readonly<Record<"revision" | "keys" | "leases" | "users" | "roles" | "members", number>> & {
  /** What etcd has or had, and the new members lack. */
  readonly warnings: readonly string[];
};

export type Prepared = { readonly resources: readonly string[]; readonly lastEvents: EventDetail };

/** What the members agree on. Each takes the events of the last revision from its own watch. */
export type Agreement = Omit<ImportEnd, "lastEvents"> & { readonly lastEvents: EventDetail };

/** `attempt` is random, so that no call of one attempt is taken for another's. */
type Attempt = { readonly attempt: string };

/** A member of the new cluster, as the coordinator of a switch sees it. */
export interface Participant {
  status(request: object): Promise<ImportStatus>;
  /** Stops following etcd at `revision`, and completes the comparison. The result is null if it is past that revision. */
  prepare(request: Attempt & { readonly revision: number }): Promise<Prepared | null>;
  /** Hands over all that a commit needs, and checks that the comparison still holds. The switch can still be aborted. */
  stage(request: Attempt & { readonly agreement: Agreement }): Promise<null>;
  /** Completes the data directory. */
  commit(request: Attempt): Promise<null>;
  /** Follows etcd again. */
  abort(request: Attempt): Promise<null>;
}

export interface ImportService extends Participant {
  quietness(request: SwitchRequest): Promise<Quietness>;
  /** Coordinates the switch of all members. If the caller goes away before the commit, none switches. */
  switch(request: SwitchRequest, caller?: Pick<RpcCallContext, "cancelled">): Promise<SwitchResult>;
}

type Reply = { readonly result?: unknown; readonly error?: { readonly code: string; readonly message: string } };

export function serveImport(service: ImportService): readonly RpcRegistration[] {
  return (["status", "prepare", "stage", "commit", "abort", "quietness", "switch"] as const).map((name) =>
    unary(methodOf(name), async (request, caller) => {
      try {
        return { result: await service[name](request as never, caller) } as Init<Reply>;
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        return { error: { code: error.code, message: error.message } };
      }
    }),
  );
}

/** A call throws the member's own AppError, `import.unreachable` if it had no effect, or else `import.uncertain`. */
export function importClient(
  channel: RpcChannel,
  { url, timeoutMs }: { readonly url: string; readonly timeoutMs: number },
): ImportService {
  const call = async <Result>(name: keyof ImportService, request: object): Promise<Result> => {
    const options = { timeoutMs: name === "commit" ? commitMs : timeoutMs };
    const { result, error } = await channel.unary(methodOf(name), request, options).catch((cause: unknown) => {
      if (!(cause instanceof RpcError)) throw cause;
      if (cause.status === rpcStatus.unimplemented)
        throw new AppError("import.unreachable", `the server at ${url} is not an import`, { cause });
      if (cause.unsent || (name !== "commit" && name !== "switch"))
        throw new AppError("import.unreachable", `no import answers at ${url}: ${messageOf(cause)}`, { cause });
      const problem = `it is unknown whether ${url} has switched: ${messageOf(cause)}. Its import's output says it`;
      throw new AppError("import.uncertain", problem, { cause });
    });
    if (error !== undefined) throw new AppError(error.code, error.message);
    return result as Result;
  };
  return {
    status: (request) => call("status", request),
    prepare: (request) => call("prepare", request),
    stage: (request) => call("stage", request),
    commit: (request) => call("commit", request),
    abort: (request) => call("abort", request),
    quietness: (request) => call("quietness", request),
    switch: (request) => call("switch", request),
  };
}

function methodOf(name: keyof ImportService): RpcMethod<object, Reply> {
  return {
    path: `/keelson.internal.Import/${name}`,
    requestStream: false,
    responseStream: false,
    encodeRequest: encode,
    decodeRequest: decode,
    encodeResponse: encode,
    decodeResponse: decode,
  };
}

function encode(message: unknown): Uint8Array {
  return utf8(JSON.stringify(toJson(message)));
}

function toJson(value: unknown): unknown {
  if (typeof value === "bigint") return { $int: String(value) };
  if (value instanceof Uint8Array) return { $bytes: encodeBase64(value) };
  if (Array.isArray(value)) return value.map(toJson);
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, toJson(field)]));
}

function decode(bytes: Uint8Array): object {
  return JSON.parse(text(bytes), (_name, value: { readonly $int?: string; readonly $bytes?: string } | null) => {
    if (value?.$int !== undefined) return BigInt(value.$int);
    return value?.$bytes === undefined ? value : must(decodeBase64Loose(value.$bytes), "bytes are in base64");
  }) as object;
}
