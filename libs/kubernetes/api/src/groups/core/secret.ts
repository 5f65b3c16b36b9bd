// The strategy of Secret.
import { decodeBase64, encodeBase64, text as decodeUtf8, utf8 } from "@keelson/base";
import type { Secret } from "../../gen/core-v1.ts";
import { parseJson } from "../../decode/json-parser.ts";
import { type Draft, isJsonObject } from "../../object/json.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { configKeyProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import { base64Length, dataBytesMax, validateImmutable } from "./immutable-data.ts";

/** Keys that typed Secrets must hold. */
const secretKeys: ReadonlyMap<string, readonly string[]> = new Map([
  ["kubernetes.io/dockercfg", [".dockercfg"]],
  ["kubernetes.io/dockerconfigjson", [".dockerconfigjson"]],
  ["kubernetes.io/ssh-auth", ["ssh-privatekey"]],
  ["kubernetes.io/tls", ["tls.crt", "tls.key"]],
]);

const secretPrinter = printer<Secret>(["Name", "Type", "#Data", "Age"], (secret, nowMs) => [
  nameOf(secret),
  secret.type ?? "",
  Object.keys(secret.data ?? {}).length,
  ageOf(secret, nowMs),
]);

export const secretStrategy = defineStrategy<Secret>({
  defaults(secret) {
    secret.type ||= "Opaque";
    foldStringData(secret);
  },
  validate: validateSecret,
  validateUpdate: validateSecretUpdate,
  warnings: tlsWarnings,
  printer: secretPrinter,
});

/** `stringData` is only a way to write `data`. */
function foldStringData(secret: Draft<Secret>): void {
  const { stringData } = secret;
  delete secret.stringData;
  if (stringData === undefined) return;
  const data = (secret.data ??= {});
  for (const [key, text] of Object.entries(stringData)) data[key] = encodeBase64(utf8(text));
}

function validateSecret(secret: Secret, problems: Problems): void {
  let bytes = 0;
  for (const [key, value] of Object.entries(secret.data ?? {})) {
    problems.at("data").key(key).invalidAll(key, configKeyProblems(key));
    bytes += base64Length(value);
  }
  if (bytes > dataBytesMax) problems.at("data").tooLong(dataBytesMax);
  for (const key of secretKeys.get(secret.type ?? "") ?? []) {
    const [value, at] = [secret.data?.[key], problems.at("data").key(key)];
    if (value === undefined || (value === "" && key === "ssh-privatekey")) at.required();
    else if (key.startsWith(".docker") && !holdsJsonObject(value))
      at.invalid("<secret contents redacted>", "must be a JSON object");
  }
  if (
    secret.type === "kubernetes.io/basic-auth" &&
    secret.data?.["username"] === undefined &&
    secret.data?.["password"] === undefined
  ) {
    problems.at("data").key("username").required();
    problems.at("data").key("password").required();
  }
  const accountName = "kubernetes.io/service-account.name";
  if (
    secret.type === "kubernetes.io/service-account-token" &&
    (secret.metadata.annotations?.[accountName] ?? "") === ""
  )
    problems.at("metadata").at("annotations").key(accountName).required();
}

function textOf(base64: string): string {
  const decoded = decodeBase64(base64);
  return decoded.ok ? decodeUtf8(decoded.bytes) : "";
}

function holdsJsonObject(base64: string): boolean {
  const parsed = parseJson(textOf(base64));
  return parsed.ok && (parsed.value === null || isJsonObject(parsed.value));
}

/** Upstream also warns when the key does not belong to the certificate, which needs cryptography. */
function tlsWarnings({ type, data = {} }: Secret): string[] {
  if (type !== "kubernetes.io/tls") return [];
  const lacksPem = (key: string): boolean => !textOf(data[key] ?? "").includes("-----BEGIN ");
  if (lacksPem("tls.crt")) return ["tls: failed to find any PEM data in certificate input"];
  return lacksPem("tls.key") ? ["tls: failed to find any PEM data in key input"] : [];
}

function validateSecretUpdate(secret: Secret, old: Secret, problems: Problems): void {
  problems.at("type").immutable(secret.type, old.type);
  validateImmutable(secret, old, ["data"], problems);
}
