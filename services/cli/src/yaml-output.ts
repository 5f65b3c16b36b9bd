// `-o yaml`: shows as YAML what a command prints as JSON.
import { formatYaml, parseExactJson } from "@keelson/api";
import { printable } from "./history/output.ts";

/** Each call's text is one JSON value, and becomes one document. Other text passes through. */
export function asYaml(out: (text: string) => void): (text: string) => void {
  let separator = "";
  return (text) => {
    const value = jsonIn(text);
    if (value === undefined) return out(text);
    const yaml = formatYaml(value);
    // YAML leaves characters unescaped that control a terminal. The JSON has them escaped, and is valid YAML too.
    const visible = yaml.replaceAll(/[\n\t]/g, "");
    out(separator + (printable(visible) === visible ? yaml : text));
    separator = "---\n";
  };
}

function jsonIn(text: string): unknown {
  try {
    return parseExactJson(text);
  } catch {
    return undefined; // progress, or a message
  }
}
