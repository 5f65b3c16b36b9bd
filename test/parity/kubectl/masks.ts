// Masks what differs between any two clusters in kubectl's output: times, uids, generated names and addresses.

/** Times that are not set are null there, and absent here. */
const unsetTime = /^ *"?(lastProbeTime|creationTimestamp)"?: null,?\n/gm;
const unsetFirst = /^( *- )lastProbeTime: null\n +/gm;

const masks: readonly (readonly [pattern: RegExp, name: string])[] = [
  [/\b[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}\b/g, "UID"],
  // Both sides simulate containers, and only Keelson says so.
  [/^Warning: .*containers are simulated;.*\n/gm, ""],
  [unsetTime, ""],
  [unsetFirst, "$1"],
  [/\/tmp\/(LIVE|MERGED)-\d+/g, "$1"],
  [/\b\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d+ [+-]\d{4}/g, "TIME"],
  [/hollow:\/\/[0-9a-f]{64}/g, "CONTAINER"],
  [/ReplicaSet "web-[0-9a-z]+"/g, "ReplicaSet"],
  [/X509SHA256=[0-9a-f]{64}/g, "FINGERPRINT"],
  [/\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z/g, "TIME"],
  [/\b(Mon|Tue|Wed|Thu|Fri|Sat|Sun), \d\d \w{3} \d{4} \d\d:\d\d:\d\d [+-]\d{4}/g, "TIME"],
  [/("?resourceVersion"?: )"?\d+"?/g, "$1N"],
  [/\b10\.(96|244)(\.\d+){2}\b/g, "IP"],
  [/(-|=|: )[0-9a-z]{6,10}(-[0-9a-z]{5}\b)/g, "$1HASH$2"],
  [/(HASH|\bjob|\bds|\brs|\brc)-[0-9a-z]{5}\b/g, "$1-NAME"],
  [/(pod-template-hash"?[=:] ?"?)[0-9a-z]+/g, "$1HASH"],
  [/(replicaset\.apps\/\w+-|ReplicaSets?:\s+\w+-)[0-9a-z]{8,10}/g, "$1HASH"],
  [/https:\/\/127\.0\.0\.1:\d+/g, "SERVER"],
  [/:3\d{4}\b|(nodePort"?: )3\d{4}/g, "$1PORT"],
  [/<(unset|invalid)>/g, "AGE"],
  [/\b(\d+d)?(\d+h)?(\d+m)?\d+s\b/g, "AGE"],
];

/** Columns are as wide as their longest cell, which differs with what was masked. */
export function masked(text: string): string {
  return masks
    .reduce((rest, [pattern, name]) => rest.replaceAll(pattern, name), text)
    .split("\n")
    .filter((line) => !line.startsWith("Waiting for "))
    .map((line) => line.replaceAll(/(?<=\S) {2,}/g, "  ").trimEnd())
    .join("\n")
    .trim();
}
