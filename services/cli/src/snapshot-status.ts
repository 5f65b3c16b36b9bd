// The output of `keelson store snapshot status`: one line, or the formats of `etcdutl snapshot status`.
import type { BackupStatus } from "@keelson/service-store/member";

export const statusForms = ["line", "simple", "json", "table"] as const;
export type StatusForm = (typeof statusForms)[number];

export function backupStatusText(status: BackupStatus, form: StatusForm): string {
  const { hash, revision, totalKey, totalSize, version } = status;
  const cells = [hash.replace(/^0+(?=.)/, ""), String(revision), String(totalKey), sizeText(totalSize), version];
  switch (form) {
    case "line": {
      const made = version === "" ? "" : `, storage version ${version}`;
      return `hash ${hash}, revision ${revision}, ${totalKey} keys, ${totalSize} bytes${made}`;
    }
    case "simple":
      return cells.join(", ");
    case "json":
      return JSON.stringify({ hash: Number.parseInt(hash, 16), revision, totalKey, totalSize, version });
    case "table":
      return framedTable(["HASH", "REVISION", "TOTAL KEYS", "TOTAL SIZE", "VERSION"], cells);
  }
}

/** Decimal units, with one decimal place below ten. */
function sizeText(bytes: number): string {
  const units = ["B", "kB", "MB", "GB", "TB"];
  const power = Math.min(Math.floor(Math.log10(Math.max(bytes, 1)) / 3), units.length - 1);
  const value = Math.round((bytes / 1000 ** power) * 10) / 10;
  return `${value.toFixed(power > 0 && value < 10 ? 1 : 0)} ${units[power]}`;
}

function framedTable(heads: readonly string[], cells: readonly string[]): string {
  const widths = heads.map((head, i) => Math.max(head.length, (cells[i] ?? "").length));
  const rule = `+${widths.map((width) => "-".repeat(width + 2)).join("+")}+`;
  const row = (texts: readonly string[]): string => `| ${texts.join(" | ")} |`;
  const centered = heads.map((head, i) => {
    const width = widths[i] as number;
    return head.padStart(Math.floor((width + head.length) / 2)).padEnd(width);
  });
  return [rule, row(centered), rule, row(cells.map((cell, i) => cell.padStart(widths[i] as number))), rule].join("\n");
}
