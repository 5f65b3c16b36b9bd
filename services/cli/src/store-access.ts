// The flags with which a command reaches a standalone store, and a channel that follows renewed certificates.
import { readFileSync } from "node:fs";
import { createGrpcClient } from "@keelson/adapters/grpc";
import { createNodeClock, createNodeNames } from "@keelson/adapters/node";
import { fileError } from "@keelson/backup";
import { AppError } from "@keelson/base";
import { BalancedChannel, type Credentials } from "@keelson/etcd-client";
import type { RpcChannel, TlsMaterial } from "@keelson/ports";
import type { FlagSpec } from "@keelson/process";

export const storeTlsFlags = {
  cacert: { kind: "string", default: undefined, help: "CA of the store (PEM)" },
  cert: { kind: "string", default: undefined, help: "client certificate (PEM)" },
  key: { kind: "string", default: undefined, help: "key of the client certificate (PEM)" },
} as const satisfies FlagSpec;

export type TlsPaths = { readonly [flag in keyof typeof storeTlsFlags]: string | undefined };

export type StoreAccess = TlsPaths & {
  readonly endpoints: readonly string[];
  readonly credentials?: Credentials | undefined;
};

const certificatesCheckMs = 2_000;

/** Throws AppError `backup.file-error`. */
export function readTls({ cacert, cert, key }: TlsPaths): Partial<TlsMaterial> {
  const read = (field: keyof TlsMaterial, path: string | undefined): Partial<TlsMaterial> => {
    try {
      return path === undefined ? {} : { [field]: readFileSync(path, "utf8") };
    } catch (error) {
      throw fileError(`read ${path}`, error);
    }
  };
  return { ...read("ca", cacert), ...read("certificate", cert), ...read("key", key) };
}

/** From `name:password`. Throws AppError `cli.usage`. */
export function parseCredentials(text: string): Credentials {
  const colon = text.indexOf(":");
  if (colon < 1) throw new AppError("cli.usage", "--user must be name:password");
  return { user: text.slice(0, colon), password: text.slice(colon + 1) };
}

/** `use` gets a channel for each endpoint, and one that goes to any member that works. */
export async function withStore<T>(
  access: StoreAccess,
  use: (members: readonly RpcChannel[], any: RpcChannel) => Promise<T>,
): Promise<T> {
  const members = access.endpoints.map((endpoint) => connectToStore({ ...access, endpoints: [endpoint] }));
  const any = connectToStore(access);
  try {
    return await use(members, any);
  } finally {
    for (const channel of [...members, any]) channel.close();
  }
}

/** For a process that runs for months: it connects again when the files of its certificates have changed. */
export function connectToStore(access: StoreAccess): RpcChannel {
  const clock = createNodeClock();
  const connect = (tls: Partial<TlsMaterial>): RpcChannel =>
    new BalancedChannel({
      endpoints: access.endpoints,
      credentials: access.credentials,
      tls: Object.keys(tls).length === 0 ? undefined : tls,
      rpcClient: createGrpcClient(),
      names: createNodeNames(),
      clock,
    });
  let tls = readTls(access);
  let channel = connect(tls);
  let checkedAtMs = clock.monoMs();
  const current = (): RpcChannel => {
    if (clock.monoMs() - checkedAtMs < certificatesCheckMs) return channel;
    checkedAtMs = clock.monoMs();
    const fresh = readTls(access);
    if (JSON.stringify(fresh) === JSON.stringify(tls)) return channel;
    channel.close();
    tls = fresh;
    channel = connect(tls);
    return channel;
  };
  return {
    unary: async (method, request, options) => current().unary(method, request, options),
    stream: (method, options) => channel.stream(method, options),
    close: () => channel.close(),
  };
}
