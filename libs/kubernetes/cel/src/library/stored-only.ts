// Functions that Kubernetes does not have and earlier releases accepted. Stored expressions may still call them.
import { parseJson } from "@keelson/api";
import { encodeBase64, text, toHex } from "@keelson/base";
import { fail } from "../runtime/failure.ts";
import { valueOfJson } from "../values.ts";
import { member, type Overload, scans } from "./overload.ts";
import type { Quantity } from "./quantities.ts";

export function storedOnly(): readonly Overload[] {
  return [
    member("sign(kubernetes.Quantity): int", ({ sign }: Quantity) => sign),
    member("reverse(string): string", (value: string) => Array.from(value).reverse().join(""), scans(0)),
    member("string(bytes): string", text, scans(0)),
    member("hex(bytes): string", toHex, scans(0)),
    member("base64(bytes): string", encodeBase64, scans(0)),
    member("at(bytes, int): int", (bytes: Uint8Array, at: bigint) =>
      BigInt(bytes[Number(at)] ?? fail(`index out of range: ${at}`)),
    ),
    member(
      "json(bytes): map<string, dyn>",
      (bytes: Uint8Array) => {
        const parsed = parseJson(text(bytes));
        return parsed.ok ? valueOfJson(parsed.value) : fail("the bytes are not JSON");
      },
      scans(0),
    ),
  ];
}
