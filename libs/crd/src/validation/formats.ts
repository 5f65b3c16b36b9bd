// String formats that schemas may specify. An unknown format is not checked, as upstream.
import { ipFamily, isCidr, parseDuration, parseTime } from "@keelson/api";
import { decodeBase64 } from "@keelson/base";

const uuid = /^[0-9a-f]{8}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{12}$/i;
const label = "[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?";

const formats: ReadonlyMap<string, (text: string) => boolean> = new Map([
  ["byte", (text) => decodeBase64(text).ok],
  ["date", (text) => /^\d{4}-\d\d-\d\d$/.test(text) && parseTime(`${text}T00:00:00Z`) !== undefined],
  ["date-time", isTime],
  ["datetime", isTime],
  ["duration", (text) => parseDuration(text) !== undefined],
  ["email", (text) => /^[^\s@]+@[^\s@]+$/.test(text)],
  ["hostname", (text) => text.length <= 255 && new RegExp(`^${label}(?:\\.${label})*\\.?$`, "i").test(text)],
  ["ipv4", (text) => ipFamily(text) === 4],
  ["ipv6", (text) => ipFamily(text) === 6],
  ["cidr", isCidr],
  ["mac", (text) => /^[0-9a-f]{2}([:-][0-9a-f]{2}){5,7}$/i.test(text)],
  ["uri", (text) => /^(?:[a-z][a-z0-9+.-]*:\S+|\/\S*)$/i.test(text)],
  ["uuid", (text) => uuid.test(text)],
  ["uuid3", (text) => uuid.test(text) && text.replaceAll("-", "").charAt(12) === "3"],
  ["uuid4", (text) => uuid.test(text) && text.replaceAll("-", "").charAt(12) === "4"],
  ["uuid5", (text) => uuid.test(text) && text.replaceAll("-", "").charAt(12) === "5"],
  ["hexcolor", (text) => /^#?(?:[0-9a-f]{3}|[0-9a-f]{6})$/i.test(text)],
]);

export function hasFormat(text: string, format: string): boolean {
  return formats.get(format)?.(text) ?? true;
}

function isTime(text: string): boolean {
  return parseTime(text) !== undefined;
}
