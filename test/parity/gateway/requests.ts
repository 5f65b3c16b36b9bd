// Generates requests to the JSON gateway: each field of some messages in each spelling of its type, and each way to frame a body.
import { gzipSync } from "node:zlib";
import { utf8 } from "@keelson/base";
import { jsonEnums, jsonMessages } from "../../../libs/platform/wire/src/gen/json-table.ts";
import type { JsonField } from "../../../libs/platform/wire/src/json-codec.ts";
import { type EtcdVersion, older } from "../differences.ts";

export type GatewayRequest = {
  readonly name: string;
  readonly path: string;
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array | undefined;
};

/** The key "foo", which both servers have. */
const key = '"key":"Zm9v"';

/** Where a message stands in a request. `$` is its fields, of which `base` is the one that makes it valid. */
const messages = [
  { type: "RangeRequest", path: "kv/range", frame: "{$}", base: key },
  { type: "PutRequest", path: "kv/put", frame: "{$}", base: '"key":"YmFy"' },
  { type: "Compare", path: "kv/txn", frame: '{"compare":[{$}]}', base: key },
  { type: "LeaseGrantRequest", path: "lease/grant", frame: "{$}", base: '"TTL":500' },
  { type: "LeaseKeepAliveRequest", path: "lease/keepalive", frame: "{$}", base: "" },
  { type: "LeaseTimeToLiveRequest", path: "lease/timetolive", frame: "{$}", base: "" },
  { type: "LeaseRevokeRequest", path: "lease/revoke", frame: "{$}", base: "" },
  { type: "WatchCreateRequest", path: "watch", frame: '{"create_request":{$}}', base: key },
  { type: "MoveLeaderRequest", path: "maintenance/transfer-leadership", frame: "{$}", base: "" },
  { type: "AuthRoleGetRequest", path: "auth/role/get", frame: "{$}", base: "" },
  { type: "DeleteRangeRequest", path: "kv/deleterange", frame: "{$}", base: '"key":"eg=="' },
];

const bounds = [31n, 32n, 53n, 63n, 64n]
  .flatMap((bits) => [2n ** bits - 1n, 2n ** bits, 2n ** bits + 1n])
  .flatMap((bound) => [bound, -bound]);
const numbers = [
  "0",
  "-0",
  "1",
  "-1",
  "100",
  "1e2",
  "1E+2",
  "100.0",
  "1000e-1",
  "1.5",
  "1e-1",
  "1e18",
  "1e19",
  "1e400",
];
const odd = ["null", "true", '""', "[]", "{}"];
const quoted = (text: string): string => `"${text}"`;

function spellings({ kind, of = "" }: JsonField): readonly string[] {
  if (kind === "bool") return ["true", "false", '"true"', "1", "0"];
  if (kind === "string") return ['"a"', '"é<\\u2028"', '"\\ud800"', "1"];
  if (kind === "bytes")
    return ["Zm9v", "Zg==", "Zg", "Zg=", "+/+/", "-_-_", "-_8", "+_8=", "Zm\\n9v", "Zm 9v", "Z", "Zh=="].map(quoted);
  if (kind === "enum") {
    const names = Object.keys(jsonEnums[of] ?? {});
    return [...names.map(quoted), quoted(names[0]?.toLowerCase() ?? ""), "1", '"1"', "1.0", "99", "-1", "2147483648"];
  }
  const texts = [...numbers, ...bounds.map(String)];
  return [...texts, ...[...texts, "+1", "01", " 1", "0x10"].map(quoted)];
}

/** etcd answers a stream's malformed request with 500, with nothing, or never, by its version. So streams get only these. */
function isValidEverywhere({ kind }: JsonField, value: string): boolean {
  const digits = /^"?(0|-?[1-9]\d*)"?$/.exec(value)?.[1];
  if (digits !== undefined && /int/i.test(kind)) return BigInt(digits) === BigInt.asIntN(64, BigInt(digits));
  return /^(true|false|"Zm9v"|"NO[A-Z]+")$/.test(value);
}

function post(path: string, text: string, rest: Partial<GatewayRequest> = {}): GatewayRequest {
  const name = `${rest.method ?? "POST"} ${path} ${rest.headers ? JSON.stringify(rest.headers) : ""} ${text.slice(0, 90)}`;
  return { name, path: `/v3/${path}`, method: "POST", headers: {}, body: utf8(text), ...rest };
}

function fieldRequests(): readonly GatewayRequest[] {
  return messages.flatMap(({ type, path, frame, base }) =>
    (jsonMessages[`etcdserverpb.${type}`] ?? []).flatMap((field) => {
      const withField = (name: string, value: string): GatewayRequest => {
        const others = base === "" || base.startsWith(quoted(field.name)) ? [] : [base];
        const own = `"${name}":${field.repeated === true ? `[${value}]` : value}`;
        return post(path, frame.replace("$", [...others, own].join(",")));
      };
      const values = spellings(field);
      const isStream = path === "watch" || path === "lease/keepalive";
      return [
        ...(isStream ? values.filter((value) => isValidEverywhere(field, value)) : [...values, ...odd]).map((value) =>
          withField(field.name, value),
        ),
        withField(field.property, values[0] ?? ""),
      ];
    }),
  );
}

function framingRequests(): readonly GatewayRequest[] {
  const get = `{${key}}`;
  const bodies = ["", " ", "null", "0", '"a"', `[${get}]`, `\uFEFF${get}`, ` \r\n${get}\r\n`, `${get}x`, get + get];
  const fields = [`${key},${key}`, '"KEY":"Zm9v"', `${key},`, `${key},"other":{"a":[1]}`, `${key},"__proto__":1`];
  const types = ["application/json; charset=utf-8", "text/plain", "application/x-www-form-urlencoded", "nonsense"];
  const headers = [
    ...types.map((type) => ({ "content-type": type })),
    ...["application/json", "text/html", "application/octet-stream"].map((accept) => ({ accept })),
    ...["5S", "1x", "S"].map((timeout) => ({ "grpc-timeout": timeout })),
    { "accept-encoding": "gzip" },
    { "grpc-metadata-hasleader": "true" },
    { authorization: "nonsense" },
  ];
  const encodings = [
    post("kv/range", "gzip", { headers: { "content-encoding": "gzip" }, body: gzipSync(get) }),
    post("kv/range", "UTF-16", { body: Buffer.from(get, "utf16le") }),
    post("kv/range", "Latin-1", { body: Buffer.from(`{${key},"é":1}`, "latin1") }),
  ];
  const framings = ["kv/range", "watch", "lease/keepalive"].flatMap((path) => {
    const own = path === "watch" ? `{"create_request":${get}}` : get;
    return [
      ...(path !== "kv/range" ? [] : [...bodies, ...fields.map((text) => `{${text}}`)]).map((body) => post(path, body)),
      ...headers.map((one) => post(path, own, { headers: one })),
      ...["GET", "PUT", "DELETE", "HEAD"].map((method) => post(path, "", { method, body: undefined })),
      ...[`${path}/`, `${path}?a=b`, path.toUpperCase()].map((other) => post(other, own)),
    ];
  });
  return [...framings, ...encodings];
}

export function gatewayRequests(version: EtcdVersion): readonly GatewayRequest[] {
  const requests = [post("kv/put", `{${key},"value":"YmFy"}`), ...framingRequests(), ...fieldRequests()];
  // An unknown target ends etcd 3.4.
  return requests.filter(({ name }) => !older(version, [3, 6]) || !/(target|order)":(99|-1)/.test(name));
}
