// PEM blocks, read as Go's encoding/pem reads them: text around blocks and malformed blocks are skipped.
import { decodeBase64, encodeBase64 } from "./base64.ts";

export type PemBlock = { readonly type: string; readonly hasHeaders: boolean; readonly bytes: Uint8Array };

export function pemBlocks(text: string): PemBlock[] {
  const blocks: PemBlock[] = [];
  let open: { readonly type: string; hasHeaders: boolean; body: string } | undefined;
  for (const line of text.split("\n").map((raw) => raw.trimEnd())) {
    if (line.startsWith("-----BEGIN ") && line.endsWith("-----"))
      open = { type: line.slice(11, -5), hasHeaders: false, body: "" };
    else if (open === undefined) continue;
    else if (line.startsWith("-----END ")) {
      const decoded = decodeBase64(open.body);
      if (decoded.ok && line === `-----END ${open.type}-----`)
        blocks.push({ type: open.type, hasHeaders: open.hasHeaders, bytes: decoded.bytes });
      open = undefined;
    } else if (open.body === "" && line.includes(":")) open.hasHeaders = true;
    else open.body += line.replaceAll(/[ \t]/g, "");
  }
  return blocks;
}

/** Each certificate of the text as a PEM block of its own, without headers. */
export function pemCertificates(text: string): string[] {
  return pemBlocks(text)
    .filter(({ type }) => type === "CERTIFICATE")
    .map(
      ({ bytes }) =>
        `-----BEGIN CERTIFICATE-----\n${encodeBase64(bytes).replaceAll(/.{1,64}/g, "$&\n")}-----END CERTIFICATE-----\n`,
    );
}
