// The functions that Kubernetes adds to CEL, in one environment that every `Cel` starts from.
import { Environment } from "@marcbachmann/cel-js";
import { addAddresses } from "./addresses.ts";
import { addAuthorizer } from "./authorizer.ts";
import { addFormats } from "./formats.ts";
import { addLists } from "./lists.ts";
import { addOptionals } from "./optionals.ts";
import { addQuantities } from "./quantities.ts";
import { addRegex } from "./regex.ts";
import { addSemver } from "./semver.ts";
import { addStrings } from "./strings.ts";
import { addTwoVariables } from "./two-variables.ts";
import { addUrls } from "./urls.ts";

const parts = [
  addOptionals,
  addTwoVariables,
  addStrings,
  addRegex,
  addLists,
  addQuantities,
  addAddresses,
  addUrls,
  addSemver,
  addFormats,
  addAuthorizer,
] as const;

const built: Environment[] = [];

export function library(): Environment {
  const known = built[0];
  if (known !== undefined) return known;
  const environment = new Environment({ enableOptionalTypes: true, homogeneousAggregateLiterals: false });
  for (const add of parts) add(environment);
  built.push(environment);
  return environment;
}
