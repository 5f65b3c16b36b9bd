// Proves that a person's kubeconfig files are merged as kubectl merges them, and that no other cluster is ever asked.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { readUserKubeconfig } from "./user-kubeconfig.ts";

const folder = mkdtempSync(join(tmpdir(), "keelson-kubeconfig-"));
afterAll(() => rmSync(folder, { recursive: true }));

function file(name: string, content: string | Buffer): string {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}

test("the first file wins, paths are relative to their file, and UTF-16 with CRLF reads the same", () => {
  file("token", "secret\n");
  const first = "\uFEFFcurrent-context: a\r\nusers: [{name: u, user: {tokenFile: token}}]\r\n";
  const second = `current-context: b
contexts: [{name: a, context: {cluster: a, user: u}}, {name: b, context: {cluster: b}}]
users: [{name: u, user: {token: other}}]
clusters:
- {name: a, cluster: {server: "https://a.example"}}
- {name: b, cluster: {server: "https://b.example"}}
- {name: c, cluster: {server: "https://c.example", certificate-authority: missing.crt}}
`;
  expect(readUserKubeconfig([file("1", Buffer.from(first, "utf16le")), file("2", second)])).toMatchObject({
    servers: ["https://a.example"],
    token: "secret",
  });
});

test("a missing or damaged file is named", () => {
  expect(() => readUserKubeconfig([join(folder, "none")])).toThrow(/cannot read .*none/);
  expect(() => readUserKubeconfig([file("bad", "a: [")])).toThrow(/bad is not YAML/);
});
