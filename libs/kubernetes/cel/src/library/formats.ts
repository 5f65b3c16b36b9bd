// `format.dns1123Label().validate(text)`: the named formats of Kubernetes. `validate` gives none, or the problems.
import {
  dns1035LabelProblems,
  dnsLabelProblems,
  dnsSubdomainProblems,
  labelKeyProblems,
  labelValueProblems,
} from "@keelson/api";
import { matchCost, scanCost } from "../cost/size.ts";
import { Opaque, Optional } from "../runtime/value.ts";
import { isBase64, isDate, isDateTime, isUuid } from "../string-formats.ts";
import { global, member, type Overload } from "./overload.ts";
import { requestUriProblem } from "./urls.ts";

const type = "kubernetes.NamedFormat";

type Check = (text: string) => readonly string[];

class Format extends Opaque {
  readonly typeName = type;
  readonly identity: string;
  readonly check: Check;
  /** The length of the regular expression that a check is charged as. */
  readonly patternLength: number;
  constructor(name: string, check: Check, patternLength: number) {
    super();
    this.identity = name;
    this.check = check;
    this.patternLength = patternLength;
  }
}

const unless =
  (isValid: (text: string) => boolean, problem: string): Check =>
  (text) =>
    isValid(text) ? [] : [problem];

/** A prefix of a generated name may end in a hyphen. */
const prefix =
  (check: Check): Check =>
  (text) =>
    check(text.length > 1 && text.endsWith("-") ? `${text.slice(0, -2)}a` : text);

export function formats(): readonly Overload[] {
  const all = [
    new Format("dns1123Label", dnsLabelProblems, 30),
    new Format("dns1123Subdomain", dnsSubdomainProblems, 60),
    new Format("dns1035Label", dns1035LabelProblems, 30),
    new Format("qualifiedName", labelKeyProblems, 60),
    new Format("dns1123LabelPrefix", prefix(dnsLabelProblems), 30),
    new Format("dns1123SubdomainPrefix", prefix(dnsSubdomainProblems), 60),
    new Format("dns1035LabelPrefix", prefix(dns1035LabelProblems), 30),
    new Format("labelValue", labelValueProblems, 40),
    new Format("uri", (text) => [requestUriProblem(text) ?? []].flat(), 1_103),
    new Format("uuid", unless(isUuid, "does not match the UUID format"), 70),
    new Format("byte", unless(isBase64, "invalid base64"), 84),
    new Format("date", unless(isDate, "invalid date"), 71),
    new Format("datetime", unless(isDateTime, "invalid datetime"), 71),
  ];
  return [
    ...all.map((format) => global(`format.${format.identity}(): ${type}`, () => format)),
    global(
      `format.named(string): optional<${type}>`,
      (name: string) => new Optional(all.find(({ identity }) => identity === name)),
    ),
    member(
      `validate(${type}, string): optional<list<string>>`,
      ({ check }: Format, text: string) => {
        const problems = check(text);
        return problems.length === 0 ? Optional.none : new Optional(problems);
      },
      {
        cost: ({ patternLength }: Format, text: string) => matchCost(text.length, patternLength),
        estimate: (_, text) => ({ cost: scanCost(text.size.max) * 32 }),
      },
    ),
  ];
}
