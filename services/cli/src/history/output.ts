// Writes the results of history commands. Everything that came from the cluster is printed as text: it can neither start
// a new line nor control the terminal.
import { styleText } from "node:util";
import { alignColumns } from "../columns.ts";
import type { CommandContext } from "../command.ts";
import { clusterLine, type ClusterName } from "./cluster-name.ts";

export type Style = "bold" | "dim" | "red" | "green" | "yellow" | "cyan";

/** Text, with or without a style. */
export type Span = string | readonly [Style, string];

/** Control characters, line separators, and the marks that reorder text. */
const unsafe = /[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]/gu;
const shortEscapes: Readonly<Record<string, string>> = { "\n": "\\n", "\r": "\\r", "\t": "\\t" };

function escapeCode(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
}

export function printable(text: string): string {
  return text.replaceAll(unsafe, (character) => shortEscapes[character] ?? escapeCode(character));
}

export class Output {
  readonly isJson: boolean;
  readonly #context: CommandContext;
  readonly #hasColor: boolean;
  #widths: readonly number[] = [];
  #cluster: ClusterName | undefined;
  #hasNamedCluster = false;

  constructor(context: CommandContext, { json, color }: { readonly json: boolean; readonly color: string }) {
    const { env } = context;
    const canColor = context.outputIsTerminal === true && (env["NO_COLOR"] ?? "") === "" && env["TERM"] !== "dumb";
    this.isJson = json;
    this.#context = context;
    this.#hasColor = color === "always" || (color === "auto" && canColor);
  }

  /** The cluster that the output is about. Undefined for a file or a backup, which the command line names. */
  get cluster(): ClusterName | undefined {
    return this.#cluster;
  }

  /** From now on, each JSON value has the field `cluster`. */
  setCluster(cluster: ClusterName): void {
    this.#cluster = cluster;
    this.#context.reviewCluster?.(cluster);
  }

  /** Prints the line that names the cluster, unless it has been printed. */
  nameCluster(stream: "out" | "err"): void {
    if (this.#cluster === undefined || this.#hasNamedCluster || this.#context.reviewCluster !== undefined) return;
    this.#hasNamedCluster = true;
    this.#context[stream](`${printable(clusterLine(this.#cluster))}\n`);
  }

  line(...spans: readonly Span[]): void {
    this.#context.out(`${spans.map((span) => this.#styled(span)).join("")}\n`);
  }

  /**
   * Columns are as wide as their widest cell, also of the previous table if this one continues it. The last cell of a row
   * may consist of several spans.
   */
  table(rows: readonly (readonly Span[])[], columns = rows[0]?.length ?? 0, { isContinued = false } = {}): void {
    const widthsMin = isContinued ? this.#widths : [];
    const { lines, widths } = alignColumns(rows, { widthOf, gap: 2, columns, widthsMin });
    this.#widths = widths;
    for (const line of lines) this.line(...line);
  }

  json(value: object): void {
    const named = this.#cluster === undefined ? value : { ...value, cluster: this.#cluster };
    this.#context.out(`${JSON.stringify(named).replaceAll(unsafe, escapeCode)}\n`);
  }

  /** A remark for the person at the terminal, which does not belong to the result. */
  hint(text: string): void {
    this.#context.err(`${printable(text)}\n`);
  }

  #styled(span: Span): string {
    if (typeof span === "string") return printable(span);
    const text = printable(span[1]);
    return this.#hasColor && text !== "" ? styleText(span[0], text, { validateStream: false }) : text;
  }
}

function widthOf(span: Span): number {
  return printable(typeof span === "string" ? span : span[1]).length;
}
