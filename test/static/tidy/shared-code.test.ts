// Small things that are easy to write again have one owner. A line that looks like a new copy fails here.
import { expect, test } from "vitest";
import { isGenerated, isTest, readSources } from "./sources.ts";

type Shared = {
  readonly name: string;
  readonly owners: readonly string[];
  readonly pattern: RegExp;
  /** Lines that the pattern must find. */
  readonly examples: readonly string[];
  /** Files that match for another purpose, with the reason in the comment beside each. */
  readonly exceptions?: readonly string[];
};

const shared: readonly Shared[] = [
  {
    name: "FNV-1a",
    owners: ["libs/platform/base/src/fnv.ts"],
    pattern: /\b(?:0x0?100_?0193|16_?777_?619|0x811c_?9dc5|0x100_?0000_?01b3n)\b/i,
    examples: ["Math.imul(hash ^ byte, 0x01000193)", "hash * 0x100000001b3n"],
  },
  {
    name: "exponential backoff",
    owners: ["libs/platform/base/src/backoff.ts"],
    pattern:
      /Ms \* 2 \*\*|(?:Ms|backoff|delay|wait|pause) \*= 2\b|Math\.min\(.*(?:(?:Ms|backoff|delay|wait|pause) \* 2\b|\b2 \* [\w.#]*(?:backoff|delay|wait|pause|retry))/i,
    examples: [
      "baseMs * 2 ** failures",
      "Math.min(maxMs, pauseMs * 2)",
      "Math.min(2 * this.#retryMs, maxMs)",
      "delayMs *= 2",
    ],
  },
  {
    name: "binary search",
    owners: ["libs/platform/base/src/binary-search.ts"],
    pattern: /\belse (?:low|from) = middle \+ 1;|\belse (?:high|to) = middle;/,
    examples: ["else low = middle + 1;", "else high = middle;"],
  },
  {
    name: "choosing a text's encoding",
    owners: ["libs/platform/base/src/document-text.ts"],
    pattern: /"utf-16[lb]e"/,
    examples: ['new TextDecoder("utf-16le")'],
  },
  {
    name: "IPv6 parsing",
    owners: ["libs/platform/base/src/ip.ts"],
    pattern: /\.(?:split|indexOf)\("::"/,
    examples: ['text.split("::")'],
  },
  {
    name: "JSON accessors",
    owners: ["libs/kubernetes/api/src/object/fields.ts"],
    pattern: /function (?:field|text|texts|string|strings|number|child|object|objects|list)At\(\w+: (?:Json|Fields)/,
    examples: ["function textAt(object: JsonObject, name: string): string {"],
  },
  {
    name: "changing V8's flags at run time",
    owners: ["libs/platform/adapters/src/memory/v8.ts"],
    pattern: /\bsetFlagsFromString\b/,
    examples: ['setFlagsFromString("--expose-gc");'],
  },
  {
    name: "shell quoting",
    owners: ["libs/platform/base/src/shell.ts"],
    pattern: /replace(?:All)?\(.*'\\+''/,
    examples: [String.raw`word.replaceAll("'", "'\\''")`],
  },
  {
    name: "the name of the mirror and last-applied annotations",
    owners: ["libs/kubernetes/api/src/object/node-pods.ts", "libs/kubernetes/api/src/managed/last-applied.ts"],
    pattern: /kubernetes\.io\/(?:config\.mirror|last-applied-configuration)"/,
    examples: ['annotations["kubernetes.io/config.mirror"]'],
  },
  {
    name: "writing a draft and renaming it",
    owners: ["libs/platform/process/src/write-atomically.ts", "libs/platform/adapters/src/node/whole-file.ts"],
    pattern: /\brename(?:Sync)?\((?:draft|part|partial|temporary|`[^`]*\.(?:new|tmp|part)`),/,
    examples: ["await disk.rename(`${path}.tmp`, path);", "renameSync(part, file);"],
    exceptions: [
      "libs/installer/components/src/images/archive.ts", // too large to sync in the agent's event loop
      "libs/store/archive/src/archive.ts", // streamed, and checked before it gets its name
      "libs/store/archive/src/relabel.ts", // streamed
      "libs/testing/envtest/src/assets.ts", // executables and a symlink, which several commands may write at once
      "services/dashboard/build/main.ts", // a directory
      "services/kubelet/src/volumes/write-record.ts", // the FileTree port, which follows no symlinks
      "services/pod-network/src/cni-file.ts", // a symlink
    ],
  },
];

const sources = readSources().filter(({ path }) => !isTest(path) && !isGenerated(path));

test.for(shared)("$name has one owner", ({ owners, pattern, examples, exceptions = [] }) => {
  expect(examples.filter((example) => !pattern.test(example))).toEqual([]);
  const matching = sources.filter(({ text }) => pattern.test(text)).map(({ path }) => path);
  const copies = matching.filter((path) => !owners.includes(path) && !exceptions.includes(path));
  expect(copies, `use ${owners.join(" or ")}`).toEqual([]);
  expect(matching, "an owner or exception is out of date").toEqual(expect.arrayContaining([...owners, ...exceptions]));
});
