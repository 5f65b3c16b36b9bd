// Tests that rotated credentials, inline or in referenced files, are used without a restart, and that a mismatched
// certificate and key are never used.
import { AppError } from "@keelson/base";
import { beforeEach, expect, test } from "vitest";
import { LiveKubeconfig } from "./live-kubeconfig.ts";

const kubeconfig = (user: string, server = "https://127.0.0.1:6443"): string => `apiVersion: v1
kind: Config
current-context: here
contexts: [{name: here, context: {cluster: one, user: me}}]
clusters: [{name: one, cluster: {server: "${server}"}}]
users: [{name: me, user: ${user}}]
`;
const files = new Map<string, string>();
const secrets = { isPair: (certificate: string, key: string) => certificate.at(-1) === key.at(-1) };

function follow(path = "config"): LiveKubeconfig {
  const read = (path: string): string => {
    const text = files.get(path);
    if (text === undefined) throw new AppError("file.unreadable", `no ${path}`);
    return text;
  };
  return new LiveKubeconfig(path, read, secrets);
}

beforeEach(() => {
  files.clear();
  files.set("crt", "certificate 1").set("key", "key 1").set("token", "first\n");
});

test("a certificate is taken with its key, and not before", () => {
  files.set("config", kubeconfig("{client-certificate: crt, client-key: key}"));
  const config = follow();
  expect(config.reload()).toBe(false);
  files.set("crt", "certificate 2");
  expect(() => config.reload()).toThrow("the private key does not match the certificate");
  expect([config.certificate, config.key]).toEqual(["certificate 1", "key 1"]);
  files.set("key", "key 2");
  expect(config.reload()).toBe(true);
  expect([config.certificate, config.key]).toEqual(["certificate 2", "key 2"]);
});

test("a token is read again from its file, and a broken file changes nothing", () => {
  files.set("config", kubeconfig("{tokenFile: token}"));
  const config = follow();
  files.set("token", "second\n");
  expect(config.reload()).toBe(true);
  files.set("config", "{");
  expect(() => config.reload()).toThrow("kubeconfig");
  expect([config.token, config.servers]).toEqual(["second", ["https://127.0.0.1:6443"]]);
});

test("files are looked for beside the kubeconfig, wherever the process runs", () => {
  files.set("/etc/keelson/config", kubeconfig("{client-certificate: pki/crt, client-key: /keys/key}"));
  files.set("/etc/keelson/pki/crt", "certificate 3").set("/keys/key", "key 3");
  const { certificate, key } = follow("/etc/keelson/config");
  expect([certificate, key]).toEqual(["certificate 3", "key 3"]);
});
