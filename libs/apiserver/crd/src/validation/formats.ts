// The formats that a schema may specify, with the syntax that upstream accepts for each. Other formats are not checked.
import { ipFamily } from "@keelson/base";
import { isBase64, isDate, isDateTime, isDuration, isRequestUri, isUuid } from "@keelson/cel";
import type { Schema } from "../schema/schema.ts";

type Test = (text: string) => boolean;

const matching =
  (pattern: RegExp): Test =>
  (text) =>
    pattern.test(text);

const shortName = /^[a-z\d](?:[a-z\d-]*[a-z\d])?$/;

/** By name without hyphens, so that `date-time` is `datetime`. */
const stringFormats: ReadonlyMap<string, Test> = new Map(
  Object.entries<Test>({
    bsonobjectid: matching(/^[\da-f]{24}$/i),
    byte: isBase64,
    cidr: isCidr,
    creditcard: isCreditCard,
    date: isDate,
    datetime: isDateTime,
    duration: isDuration,
    email: isEmail,
    hexcolor: matching(/^#?(?:[\da-f]{3}){1,2}$/i),
    hostname: isHostname,
    ipv4: (text) => text.includes(".") && ipFamily(withoutLeadingZeros(text)) !== undefined,
    ipv6: (text) => ipFamily(text) === 6,
    isbn: (text) => isIsbn10(text) || isIsbn13(text),
    isbn10: isIsbn10,
    isbn13: isIsbn13,
    k8slongname: (text) => text.length <= 253 && text.split(".").every((label) => shortName.test(label)),
    k8sshortname: (text) => text.length <= 63 && shortName.test(text),
    mac: isMac,
    password: () => true,
    rgbcolor: isRgbColor,
    ssn: matching(/^\d{3}[- ]\d{2}[- ]\d{4}$/),
    uri: isRequestUri,
    uuid: isUuid,
    uuid3: (text) => isUuid(text) && /^.{12}3/.test(text.replaceAll("-", "")),
    uuid4: (text) => isUuid(text) && /^.{12}4...[89ab]/i.test(text.replaceAll("-", "")),
    uuid5: (text) => isUuid(text) && /^.{12}5...[89ab]/i.test(text.replaceAll("-", "")),
  }),
);

/** The format of a schema, if it is one that its type can have; otherwise empty. */
export function formatOf({ type = "", format = "" }: Schema): string {
  if (type === "integer") return format === "int32" || format === "int64" ? format : "";
  if (type === "number") return format === "float" || format === "double" ? format : "";
  return (type === "" || type === "string") && stringFormats.has(format.replaceAll("-", "")) ? format : "";
}

export function hasFormat(text: string, format: string): boolean {
  return stringFormats.get(format.replaceAll("-", ""))?.(text) ?? true;
}

function withoutLeadingZeros(address: string): string {
  return address.replaceAll(/\b0+(?=[\da-f])/gi, "");
}

function isCidr(text: string): boolean {
  const [, address = "", length] = /^([^/]+)\/(\d+)$/.exec(text) ?? [];
  const family = ipFamily(withoutLeadingZeros(address));
  return family !== undefined && Number(length) <= (family === 4 ? 32 : 128);
}

/** 6, 8 or 20 bytes. */
function isMac(text: string): boolean {
  const isWellFormed = /^[\da-f]{2}([:-])[\da-f]{2}(?:\1[\da-f]{2}){4,18}$|^[\da-f]{4}(?:\.[\da-f]{4}){2,9}$/i.test(
    text,
  );
  return isWellFormed && [12, 16, 40].includes(text.replaceAll(/[:.-]/g, "").length);
}

/** Labels may have letters and symbols of any script, and the last of several has only letters. */
function isHostname(text: string): boolean {
  const labels = text.split(".");
  if (text.length > 255 || labels.some((label) => label.length > 63)) return false;
  if (labels.length === 1) return /^[\d\p{S}\p{L}]-?[\d\p{S}\p{L}]*$/u.test(text);
  const isLabel = matching(/^[\d\p{S}\p{L}](?:[\d\p{S}\p{L}-]*[\d\p{S}\p{L}])?$/u);
  return /^\p{L}{2,}$/u.test(labels.at(-1) ?? "") && labels.slice(0, -1).every(isLabel);
}

/** RFC 5322: `local@domain`, alone or in angle brackets after a name. */
function isEmail(text: string): boolean {
  const address = /^[^<>@]*<([^<>]*)>$/.exec(text.trim())?.[1] ?? text.trim();
  const at = address.lastIndexOf("@");
  const isDotAtom = (part: string): boolean => part.split(".").every(matching(/^[^\p{Cc} ()<>[\]:;@\\,"]+$/u));
  const [local, domain] = [address.slice(0, at), address.slice(at + 1)];
  const isLiteral = /^\[.*\]$/.test(domain) && ipFamily(domain.slice(1, -1)) !== undefined;
  return at > 0 && (isDotAtom(local) || /^"[^"]+"$/.test(local)) && (isDotAtom(domain) || isLiteral);
}

function isRgbColor(text: string): boolean {
  const parts = /^rgb\((.*)\)$/s.exec(text)?.[1]?.split(",") ?? [];
  return parts.length === 3 && parts.every((part) => /^(?:0|[1-9]\d{0,2})$/.test(part.trim()) && Number(part) <= 255);
}

function checksum(digits: string, term: (digit: number, index: number) => number): number {
  return Array.from(digits).reduce((sum, digit, index) => sum + term(digit === "X" ? 10 : Number(digit), index), 0);
}

function isIsbn10(text: string): boolean {
  const digits = text.replaceAll(/[\s-]/g, "");
  return /^\d{9}[\dX]$/.test(digits) && checksum(digits, (digit, index) => digit * (index + 1)) % 11 === 0;
}

function isIsbn13(text: string): boolean {
  const digits = text.replaceAll(/[\s-]/g, "");
  return /^\d{13}$/.test(digits) && checksum(digits, (digit, index) => digit * (index % 2 === 0 ? 1 : 3)) % 10 === 0;
}

/** The prefixes and lengths of Visa, Mastercard, Discover, American Express, Diners Club and JCB. */
const cardNumbers = [
  /^4(?:.{12}|.{15})$/,
  /^5[1-5].{14}$/,
  /^(?:6011|65..).{12}$/,
  /^3[47].{13}$/,
  /^3(?:0[0-5]|[68].).{11}$/,
  /^(?:2131|1800|35...).{11}$/,
];

function isCreditCard(text: string): boolean {
  const digits = text.replaceAll(/\D/g, "");
  const luhn = (digit: number, index: number): number =>
    (digits.length - index) % 2 === 1 ? digit : 2 * digit - (digit > 4 ? 9 : 0);
  return cardNumbers.some((pattern) => pattern.test(digits)) && checksum(digits, luhn) % 10 === 0;
}
