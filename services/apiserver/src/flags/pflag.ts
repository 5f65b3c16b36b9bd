// The spellings that kube-apiserver's flag library accepts beyond those of our parser.
import type { FlagSpec } from "@keelson/process";

/**
 * Rewrites `--secure_port` to `--secure-port` and `-v4` to `--v=4`, and drops empty arguments. An empty value unsets an
 * optional flag, since to Go an empty string is no value.
 */
export function fromPflag(spec: FlagSpec, argv: readonly string[]): readonly string[] {
  let words: string[] = [];
  for (let i = 0; i < argv.length; i++) {
    const word = (argv[i] as string).replace(/^-v(?=\d)/, "--v=");
    const [, spelled = "", attached] = /^--?([\w-]+)(?:=(.*))?$/s.exec(word) ?? [];
    const name = spelled.replaceAll("_", "-");
    const flag = Object.hasOwn(spec, name) ? spec[name] : undefined;
    if (flag === undefined) {
      if (word !== "") words.push(word);
      continue;
    }
    const value = attached ?? (flag.kind === "bool" ? undefined : argv[++i]);
    if (value === "" && flag.default === undefined) words = words.filter((one) => !one.startsWith(`--${name}=`));
    else words.push(value === undefined ? `--${name}` : `--${name}=${value}`);
  }
  return words;
}
