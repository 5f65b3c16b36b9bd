// Tests that a kubeconfig yields the servers, credentials and namespace that kubectl would use, that only marked
// entries become failover addresses, and that each defect is reported.
import type { Terminal } from "@keelson/ports";
import { describe, expect, it } from "vitest";
import { loadUserKubeconfig, parseKubeconfig } from "./kubeconfig.ts";

const noFiles = (path: string): string => {
  throw new Error(`unexpected read of ${path}`);
};

function config(extra: string): string {
  return `apiVersion: v1
kind: Config
current-context: b
contexts:
- name: a
  context: {cluster: other, user: u}
- name: b
  context: {cluster: one, user: u, namespace: team}
${extra}`;
}

const mark = "extensions: [{name: keelson.io/address-of, extension: {cluster: one}}]";

const clusters = `clusters:
- name: other
  cluster: {server: "https://9.9.9.9:6443", certificate-authority-data: T1RIRVI=}
- name: one
  cluster: {server: "https://127.0.0.1:1/", certificate-authority-data: Q0E=}
- name: two
  cluster: {server: "https://127.0.0.1:2", certificate-authority-data: Q0E=, ${mark}}
- name: left-over
  cluster: {server: "https://127.0.0.1:3", certificate-authority-data: Q0E=}
`;

describe("parseKubeconfig", () => {
  it("takes the current context, embedded material, and only marked entries as alternatives", () => {
    const text = config(`${clusters}users:
- name: u
  user: {client-certificate-data: Q0VSVA==, client-key-data: S0VZ, token: t}
`);
    expect(parseKubeconfig(text, noFiles)).toEqual({
      servers: ["https://127.0.0.1:1", "https://127.0.0.1:2"],
      ca: "CA",
      certificate: "CERT",
      key: "KEY",
      token: "t",
      namespace: "team",
    });
  });

  it.each([
    ["neither has a CA", "", '{server: "https://b"}', "two"],
    [
      "a context uses it",
      ", certificate-authority-data: Q0E=",
      '{server: "https://b", certificate-authority-data: Q0E=}',
      "other",
    ],
    [
      "it has no TLS",
      ", certificate-authority-data: Q0E=",
      '{server: "http://b", certificate-authority-data: Q0E=}',
      "two",
    ],
    [
      "its CA is a file that is missing",
      ", certificate-authority-data: Q0E=",
      '{server: "https://b", certificate-authority: gone}',
      "two",
    ],
  ])("does not fail over to another cluster if %s", (_, ca, other, name) => {
    const text =
      config(`clusters: [{name: one, cluster: {server: "https://a"${ca}}}, {name: ${name}, cluster: ${other.replace(/}$/, `, ${mark}}`)}}]
users: [{name: u, user: {token: t}}]`);
    expect(parseKubeconfig(text, noFiles).servers).toEqual(["https://a"]);
  });

  it.each([
    ["keelson", "keelson-2", "https://b:6443", true],
    ["default-cluster", "default-cluster-3", "https://b:6443", true],
    ["prod", "prod-2", "https://b:6443", false],
    ["keelson", "keelson-staging", "https://b:6443", false],
    ["keelson", "keelson-2", "https://a/k8s/clusters/c-staging", false],
  ])("takes an unmarked entry only as earlier releases wrote it: %s and %s at %s", (own, other, server, isTaken) => {
    const text = `contexts: [{name: x, context: {cluster: ${own}}}]
clusters:
- {name: ${own}, cluster: {server: "https://a", certificate-authority-data: Q0E=}}
- {name: ${other}, cluster: {server: "${server}", certificate-authority-data: Q0E=}}`;
    expect(parseKubeconfig(text, noFiles).servers.includes(server)).toBe(isTaken);
  });

  it("refuses by name what would change whom it asks, or as whom", () => {
    const text = config(`clusters: [{name: one, cluster: {server: "https://h:1", proxy-url: "http://p"}}]
users: [{name: u, user: {exec: {command: login}}}]
`);
    expect(() => parseKubeconfig(text, noFiles)).toThrow('user "u" uses unsupported settings: exec');
    const careless = text.replace('proxy-url: "http://p"', "insecure-skip-tls-verify: true");
    expect(() => parseKubeconfig(careless, noFiles)).toThrow(
      'cluster "one" uses unsupported settings: insecure-skip-tls-verify',
    );
  });

  it("takes the proxy and the name in the server's certificate", () => {
    const text = config(`users: [{name: u}]
clusters: [{name: one, cluster: {server: "https://h:1", proxy-url: "socks5://p:1080", tls-server-name: api}}]`);
    expect(parseKubeconfig(text, noFiles)).toMatchObject({ proxy: { url: "socks5://p:1080" }, serverName: "api" });
    expect(() => parseKubeconfig(text.replace("socks5", "ftp"), noFiles)).toThrow('the proxy-url of cluster "one"');
  });

  it("reads files by reference, and a token from its file rather than from here", () => {
    const text = `current-context: b
contexts: [{name: b, context: {cluster: one, user: u}}]
clusters: [{name: one, cluster: {server: "https://h:1", certificate-authority: ca.pem}}]
users: [{name: u, user: {client-certificate: c.pem, client-key: k.pem, token: older, tokenFile: token}}]
`;
    const read = (path: string): string => `<${path}>\n`;
    expect(parseKubeconfig(text, read)).toMatchObject({
      ca: "<ca.pem>\n",
      certificate: "<c.pem>\n",
      key: "<k.pem>\n",
      token: "<token>",
    });
  });

  it.each([
    ["not a mapping", "[]", "the file is not a mapping"],
    ["no context", "current-context: x", 'context "x" is not defined'],
    ["no cluster", config("clusters: []"), 'cluster "one" is not defined'],
    [
      "bad base64",
      config("clusters: [{name: one, cluster: {server: s, certificate-authority-data: '***'}}]"),
      "certificate-authority-data is not base64",
    ],
    ["a name twice", config("users: [{name: u}, {name: u}]"), 'the file defines user "u" twice'],
    ["no URL", config("clusters: [{name: one, cluster: {server: 'a:6443'}}]"), 'the server of cluster "one" is not'],
    ["not YAML", "a: [", "not YAML"],
  ])("names the defect: %s", (_name, text, problem) => {
    expect(() => parseKubeconfig(text, noFiles)).toThrow(`kubeconfig: ${problem}`);
  });
});

it("an undefined user and a YAML error are named", () => {
  const file =
    "clusters: [{name: c, cluster: {server: 'https://a'}}]\ncontexts: [{name: x, context: {cluster: c, user: ada}}]\n";
  expect(() => parseKubeconfig(file, () => "")).toThrow('user "ada" of context "x" is not defined');
  expect(() => parseKubeconfig(`${file}users: a: b\n`, () => "")).toThrow(/not YAML: .* at line 3, column 8$/);
});

describe("loadUserKubeconfig", () => {
  const load = (files: Readonly<Record<string, string>>, terminal?: Terminal) =>
    loadUserKubeconfig(Object.keys(files), { readFile: (path) => files[path] ?? `<${path}>`, terminal });
  const own = (user: string): string => `current-context: default
contexts: [{name: default, context: {cluster: a, user: u}}]
clusters: [{name: a, cluster: {server: "https://a", certificate-authority-data: Q0E=}}]
users: [{name: u, user: ${user}}]`;

  it("takes each entry whole from the first file that has it, with paths relative to that file", () => {
    const first = "users: [{name: u, user: {client-certificate: c, client-key: /k, exec: null, as-user-extra: {}}}]";
    const files = { empty: "", "x/first": first, second: own("{token: t}"), third: "current-context: other" };
    expect(load(files)).toMatchObject({ servers: ["https://a"], certificate: "<x/c>", key: "</k>", token: undefined });
  });

  it("does not fail over to the cluster of another file, even if its context is hidden by one of the same name", () => {
    const other = own("{}").replace("cluster: a", "cluster: b").replace("name: a", "name: b").replace("//a", "//b");
    expect(load({ first: own("{}"), other }).servers).toEqual(["https://a"]);
    expect(load({ first: own("{}"), other: other.replace(/contexts.*/, "") }).servers).toEqual(["https://a"]);
  });

  it("chooses no context by itself, and names a damaged file", () => {
    expect(() => load({ one: own("{}").replace(/.*/, "") })).toThrow("current-context is not set");
    expect(() => load({ one: own("{}"), bad: "a: [" })).toThrow("bad is not YAML");
  });

  it("tells a plug-in of the cluster if it asks, and runs none for a user with a token", () => {
    const terminal: Terminal = {
      isInteractive: false,
      run: (command, _, { env }) => JSON.stringify({ status: { token: `${command} ${env["KUBERNETES_EXEC_INFO"]}` } }),
    };
    const tokenOf = (user: string) => load({ "x/config": own(user) }, terminal).token;
    const cluster = { server: "https://a", "certificate-authority-data": "Q0E=" };
    const info = JSON.stringify({ kind: "ExecCredential", spec: { interactive: false, cluster } });
    expect(tokenOf("{exec: {command: bin/login, provideClusterInfo: true}}")).toBe(`x/bin/login ${info}`);
    expect(tokenOf("{token: t, exec: {command: login}}")).toBe("t");
    expect(() => tokenOf("{exec: {command: login, interactiveMode: Always}}")).toThrow("it needs a terminal");
    const silent = { ...terminal, run: () => '{"status": {"expirationTimestamp": "2030-01-01T00:00:00Z"}}' };
    expect(() => load({ config: own("{exec: {command: login}}") }, silent)).toThrow("it printed no credential");
  });
});

it("paths of Windows are absolute, or relative to their file", () => {
  const user = { "client-certificate": "D:\\ada.crt", "client-key": "keys\\ada.key" };
  const text = JSON.stringify({
    contexts: [{ name: "c", context: { cluster: "c", user: "u" } }],
    clusters: [{ name: "c", cluster: { server: "https://a" } }],
    users: [{ name: "u", user }],
  });
  const readFile = (path: string): string => (path.endsWith("config") ? text : path);
  expect(loadUserKubeconfig(["C:\\kube\\config"], { readFile, context: "c" })).toMatchObject({
    certificate: "D:\\ada.crt",
    key: "C:\\kube\\keys\\ada.key",
  });
});
