// How much history a cluster keeps: the flags of `up`, `init` and `reconfigure`, and what they mean for its processes.
import { parseQuantity, quantityValue } from "@keelson/api";
import type { FlagSpec, FlagValues } from "@keelson/process";

const hourMs = 3_600_000;
const mebibyte = 1024 * 1024;

/** As a cluster stores them. A limit of 0 is none. The optional ones are absent in clusters of earlier releases. */
export type HistorySettings = {
  readonly historyMs: number;
  /** Of each member's archive. */
  readonly historyBytes?: number | undefined;
  /** How long a Secret's values stay after they were replaced or deleted. Absent: as long as the history. */
  readonly historySecretsMs?: number | undefined;
};

type StoredHistory = Readonly<Record<keyof HistorySettings, number>>;

export const defaultHistory = {
  historyMs: 30 * 24 * hourMs,
  historyBytes: 2048 * mebibyte,
  historySecretsMs: 24 * hourMs,
} as const satisfies HistorySettings;

export const historyFlags = {
  history: {
    kind: "duration",
    hasDays: true,
    default: defaultHistory.historyMs,
    help: "how long old revisions are kept; 0 keeps all",
  },
  "history-size": {
    kind: "string",
    default: `${defaultHistory.historyBytes / 1024 / mebibyte}Gi`,
    help: "disk space for the archive of the history on each store member; 0 sets no limit",
  },
  "history-secrets": {
    kind: "duration",
    hasDays: true,
    default: defaultHistory.historySecretsMs,
    help: "how long the history keeps the values of a deleted or overwritten Secret; 0 as long as the rest",
  },
} as const satisfies FlagSpec;

export const historyFlagNames = ["history", "history-size", "history-secrets"] as const;

type Values = FlagValues<typeof historyFlags>;

const historyBytesMin = 16 * mebibyte;

export function historyProblems(values: Values): readonly string[] {
  const size = values["history-size"];
  const bytes = parseSize(size);
  const isSize = bytes === 0 || (bytes >= historyBytesMin && Number.isSafeInteger(bytes));
  const sizes = `0, or a size of at least ${historyBytesMin / mebibyte}Mi such as 500Mi or 10Gi`;
  return [
    ...(["history", "history-secrets"] as const).flatMap((name) =>
      values[name] < 0 ? `--${name} must not be negative` : [],
    ),
    ...(isSize ? [] : [`--history-size must be ${sizes}, not ${JSON.stringify(size)}`]),
  ];
}

/** Of a new cluster. The values have no `historyProblems`. */
export function historyOf(values: Values): StoredHistory {
  return {
    historyMs: values.history,
    historyBytes: parseSize(values["history-size"]),
    historySecretsMs: values["history-secrets"],
  };
}

/**
 * The settings to store for an existing cluster; none unless a flag is in `given`. A longer history alone never keeps
 * Secrets for longer.
 */
export function changedHistory(
  present: HistorySettings,
  asked: HistorySettings,
  given: ReadonlySet<string>,
): StoredHistory | undefined {
  if (!historyFlagNames.some((name) => given.has(name))) return undefined;
  const from = (name: keyof Values): HistorySettings => (given.has(name) ? asked : present);
  return {
    historyMs: from("history").historyMs,
    historyBytes: from("history-size").historyBytes ?? defaultHistory.historyBytes,
    historySecretsMs: from("history-secrets").historySecretsMs ?? present.historyMs,
  };
}

/** What the etcd API keeps, from which watches resume. The archive has the rest. */
const unarchived = { msMax: hourMs, bytesMax: 1024 * mebibyte } as const;

export function storeHistoryFlags(settings: HistorySettings): Readonly<Record<string, string | number | boolean>> {
  const { historyMs, historyBytes, historySecretsMs = historyMs } = settings;
  // Stored settings without a size ask for the whole history in the etcd API.
  const limitsMs = historyBytes === undefined ? [historyMs] : [historyMs, historySecretsMs, unarchived.msMax];
  const shortestMs = Math.min(...limitsMs.filter((ms) => ms > 0));
  return {
    "auto-compaction-retention": `${Number.isFinite(shortestMs) ? shortestMs : 0}ms`,
    "auto-compaction-bytes": unarchived.bytesMax,
    archive: true,
    "archive-retention": `${historyMs}ms`,
    "archive-bytes": historyBytes ?? defaultHistory.historyBytes,
    "archive-secret-retention": `${historySecretsMs}ms`,
  };
}

/** An API server's limit for its index grows with the archive. Undefined if its default is enough. */
export function historyIndexBytesFor(historyBytes = 0): number | undefined {
  return historyBytes > defaultHistory.historyBytes ? Math.ceil(historyBytes / 4) : undefined;
}

/** A quantity in any letter case, also with `B`, as in `2GiB`. NaN if it is none. */
function parseSize(text: string): number {
  const [, amount, unit = "", binary = ""] = /^([\d.]+) ?(?:([MGT])(I?))?B?$/.exec(text.toUpperCase()) ?? [];
  const quantity = amount === undefined ? undefined : parseQuantity(amount + unit + binary.toLowerCase());
  return quantity === undefined ? Number.NaN : quantityValue(quantity);
}
