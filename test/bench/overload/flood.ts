// A client that floods a cluster with writes and retries rejected ones at once. It is a separate process so that it
// delays no measurement; its last line summarizes the responses.
import { createGrpcClient } from "@keelson/adapters";
import { messageOf, utf8 } from "@keelson/base";
import { RpcError, rpcStatus } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { adminKeys, connect } from "../apiserver/client.ts";

export type Flood = {
  readonly of: "api" | "store";
  readonly address: string;
  readonly dataDir: string;
  readonly inFlight: number;
  readonly seconds: number;
};

/** How often each answer came; "written" is the only one that promises something. */
export type Answers = Record<string, number>;

type Write = (index: number) => Promise<string>;

function apiWrite({ address, dataDir, inFlight }: Flood): Write {
  const client = connect(address, adminKeys(dataDir), Math.ceil(inFlight / 200));
  const headers = { "impersonate-user": "flood" };
  return async (index) => {
    const body = { metadata: { name: `flood-${index}` }, data: { text: String(index).repeat(40) } };
    const { status, retryAfter } = await client.ask("POST", "/api/v1/namespaces/flood/configmaps", body, headers);
    return status === 201 ? "written" : `${status} ${retryAfter === undefined ? "without" : "with"} Retry-After`;
  };
}

function storeWrite({ address, inFlight }: Flood): Write {
  const channels = Array.from({ length: Math.ceil(inFlight / 3_000) }, () =>
    createGrpcClient().connect(new URL(address).host, undefined),
  );
  return async (index) => {
    const put = { key: utf8(`/flood/${index}`), value: utf8(String(index).repeat(40)) };
    await channels[index % channels.length]?.unary(etcdserverpb.KV.Put, put, { timeoutMs: 60_000 });
    return "written";
  };
}

function refusalOf(error: unknown): string {
  const isShed = error instanceof RpcError && error.status === rpcStatus.resourceExhausted;
  return `${isShed ? "ResourceExhausted: " : ""}${messageOf(error)}`;
}

const flood = JSON.parse(process.argv[2] ?? "") as Flood;
const write = flood.of === "api" ? apiWrite(flood) : storeWrite(flood);
const untilMs = performance.now() + flood.seconds * 1000;
const answers: Answers = {};
let next = 0;
await Promise.all(
  Array.from({ length: flood.inFlight }, async () => {
    while (performance.now() < untilMs) {
      const answer = await write(next++).catch(refusalOf);
      answers[answer] = (answers[answer] ?? 0) + 1;
    }
  }),
);
process.stdout.write(`${JSON.stringify(answers)}\n`, () => process.exit(0));
