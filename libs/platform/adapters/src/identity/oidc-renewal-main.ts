// A credential plug-in for a kubeconfig's `auth-provider: oidc`: it trades the refresh token for a new ID token. A provider
// may accept a refresh token only once, so the new ones are saved in the kubeconfig, under kubectl's lock.
import { accessSync, constants, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { messageOf, utf8 } from "@keelson/base";
import type { HttpClientRequest } from "@keelson/ports";
import { parseYaml } from "@keelson/process/yaml";
import { createNodeHttpClient } from "../http/client.ts";
import { readTextFile } from "../node/text-file.ts";

type Fields = Readonly<Record<string, string | undefined>>;

/** The value of KEELSON_OIDC. `config` is the provider's as the command read it, and `user` the name of its entry. */
type OidcRenewalRequest = { readonly path: string; readonly config: Fields; readonly user?: string };

type Kubeconfig = {
  readonly users?: readonly {
    readonly name?: string;
    readonly user?: { readonly "auth-provider"?: { readonly config?: Fields } };
  }[];
};

const timeoutMs = 60_000;
const lockPollMs = 100;
const lockPollsMax = 100;
const responseBytesMax = 1024 * 1024;

/** An ID token that another command has saved is used if it is valid for this long. */
const validMsMin = 30_000;

const { path, user, config: given } = JSON.parse(process.env["KEELSON_OIDC"] ?? "") as OidcRenewalRequest;
const config = { ...given };

for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.once(signal, () => fail("it was interrupted"));
setTimeout(() => fail("the provider does not answer"), timeoutMs).unref();
await renew().catch((error: unknown) => fail(messageOf(error)));

async function renew(): Promise<void> {
  await lockKubeconfig();
  let contents = readTextFile(path);
  // Another command, or an earlier run for this one, may have used up the refresh token since the file was read.
  Object.assign(config, savedTokensIn(contents));
  const saved = config["id-token"] ?? "";
  if (saved !== given["id-token"] && expiryMsOf(saved) > Date.now() + validMsMin) return printToken(saved);
  accessSync(path, constants.W_OK);
  if (!settingPattern("refresh-token").test(contents))
    throw new Error(`its refresh-token is no longer on a line of ${path}`);
  const tokens = await requestTokens();
  const renewed = { "refresh-token": tokens["refresh_token"], "id-token": tokens["id_token"] };
  for (const [name, value] of Object.entries(renewed))
    if (value) contents = contents.replace(settingPattern(name), (_, key: string) => key + JSON.stringify(value));
  // The file is written in place, as kubectl does it: it may be a link, a mount, or another user's under sudo.
  writeFileSync(path, contents, { flag: "r+", flush: true });
  truncateSync(path, Buffer.byteLength(contents));
  if (!renewed["id-token"]) throw new Error("the provider's response has no id_token");
  printToken(renewed["id-token"]);
}

function printToken(token: string): void {
  process.stdout.write(JSON.stringify({ kind: "ExecCredential", status: { token } }));
}

/** The user's tokens as the file has them now, unless the entry has become another provider's. */
function savedTokensIn(contents: string): Fields {
  let kubeconfig: Kubeconfig | null;
  try {
    kubeconfig = parseYaml(contents) as Kubeconfig | null;
  } catch {
    return {}; // the parser's message would quote what may be a token
  }
  const saved = kubeconfig?.users?.find(({ name }) => name === user)?.user?.["auth-provider"]?.config;
  if (saved === undefined || ["idp-issuer-url", "client-id"].some((name) => saved[name] !== given[name])) return {};
  return { "id-token": saved["id-token"], "refresh-token": saved["refresh-token"] };
}

function expiryMsOf(token: string): number {
  return 1000 * Number(parseFields(Buffer.from(token.split(".")[1] ?? "", "base64url").toString())["exp"]);
}

/** Finds a setting with its old value in YAML or JSON. Only that text is replaced, so comments and layout stay. */
function settingPattern(name: string): RegExp {
  const old = config[name]?.replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`) || "(?!)";
  return new RegExp(String.raw`(${name}["']?\s*:\s*)(?:[>|]-\s+)?(["']?)${old}\2(?=[\s,}]|$)`, "g");
}

async function lockKubeconfig(): Promise<void> {
  const lock = `${path}.lock`;
  for (let polls = 0; ; polls++) {
    try {
      writeFileSync(lock, "", { flag: "wx" });
      process.once("exit", () => rmSync(lock, { force: true }));
      return;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EEXIST" || polls === lockPollsMax) throw error;
      await sleep(lockPollMs);
    }
  }
}

async function requestTokens(): Promise<Fields> {
  const {
    "idp-issuer-url": issuer,
    "client-id": id,
    "client-secret": secret = "",
    "refresh-token": token = "",
  } = config;
  if (!issuer || !id) throw new Error("the provider needs idp-issuer-url and client-id");
  const discovery = new URL(`${issuer.replace(/\/$/, "")}/.well-known/openid-configuration`);
  const endpoint = URL.parse((await requestJson(discovery, { method: "GET" }))["token_endpoint"] ?? "");
  if (endpoint === null || ![discovery.protocol, "https:"].includes(endpoint.protocol))
    throw new Error(`${discovery.href} names no token_endpoint with https`);
  const post = (headers: Record<string, string>, form: Record<string, string>): Promise<Fields> =>
    requestJson(endpoint, {
      method: "POST",
      headers: { ...headers, "content-type": "application/x-www-form-urlencoded" },
      body: utf8(new URLSearchParams({ ...form, grant_type: "refresh_token", refresh_token: token }).toString()),
    });
  // Providers differ in where they want the client's credentials. Like Go's oauth2, this tries the header first.
  let tokens = await post({ authorization: `Basic ${btoa([id, secret].map(encodeURIComponent).join(":"))}` }, {});
  if (tokens["error"] !== undefined)
    tokens = await post({}, { client_id: id, ...(secret !== "" && { client_secret: secret }) });
  if (tokens["error"] !== undefined) throw new Error(`${endpoint.origin} answered ${JSON.stringify(tokens["error"])}`);
  return tokens;
}

/** A rejection has the field `error`. */
async function requestJson(url: URL, request: Omit<HttpClientRequest, "target">): Promise<Fields> {
  const { "idp-certificate-authority": file, "idp-certificate-authority-data": data } = config;
  const ca = data ? atob(data) : file && readFileSync(file, "utf8");
  const options = { proxy: "environment", isThirdParty: request.method === "GET" } as const;
  const origin = createNodeHttpClient().origin(url.origin, { ca }, options);
  try {
    const { status, headers, body } = await origin.request({ ...request, target: url.pathname + url.search });
    let bytes = Buffer.alloc(0);
    for await (const chunk of body) {
      bytes = Buffer.concat([bytes, chunk]);
      if (bytes.length > responseBytesMax) throw new Error(`the response of ${url.origin} is too large`);
    }
    const isJson = status === 200 || headers["content-type"]?.includes("json") === true;
    return { ...(status !== 200 && { error: `status ${status}` }), ...(isJson && parseFields(bytes.toString())) };
  } finally {
    origin.close();
  }
}

function parseFields(json: string): Fields {
  try {
    return JSON.parse(json) as Fields;
  } catch {
    return { error: "malformed JSON" }; // the parser's message would quote what may be a token
  }
}

function fail(problem: string): never {
  process.stderr.write(`keelson: cannot renew the OIDC login: ${problem}\n`);
  process.exit(1);
}
