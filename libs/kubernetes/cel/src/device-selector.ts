// The expressions by which device classes and claims select devices, and the variable `device` that they see.
import type { Device, DeviceAttribute } from "@keelson/api";
import { Cel, type CompileResult } from "./cel.ts";
import type { CelType } from "./cel-type.ts";
import { parse as parseQuantity } from "./library/quantities.ts";
import { parse as parseVersion } from "./library/semver.ts";
import { Struct, type Value } from "./runtime/value.ts";
import { valueOfJson } from "./values.ts";

/** By the driver's domain, then by name. */
const properties: CelType = { kind: "map", of: { kind: "map", of: { kind: "dyn" } } };

const deviceType: CelType = {
  kind: "object",
  name: "kubernetes.DRADevice",
  fields: {
    driver: { kind: "string" },
    attributes: properties,
    capacity: properties,
    allowMultipleAllocations: { kind: "bool" },
  },
};

/** Run the program on the result of `deviceVariables`. */
export function compileDeviceSelector(expression: string): CompileResult {
  return new Cel({ device: deviceType }).compile(expression, { returns: ["bool"] });
}

export function deviceVariables(driver: string, device: Device): Readonly<Record<string, unknown>> {
  const { attributes = {}, capacity = {}, allowMultipleAllocations = false } = device;
  return {
    device: () => ({
      driver,
      allowMultipleAllocations,
      attributes: new Domains(driver, attributes, attributeValue),
      capacity: new Domains(driver, capacity, ({ value }) => parseQuantity(String(value)) ?? null),
    }),
  };
}

function attributeValue(attribute: DeviceAttribute): Value {
  const { version, versions, bool, bools, int, ints, string, strings } = attribute;
  const parse = (text: string): Value => parseVersion(text, false) ?? null;
  if (version !== undefined) return parse(version);
  return versions?.map(parse) ?? valueOfJson(bool ?? int ?? string ?? bools ?? ints ?? strings);
}

/** Properties by domain. A name without one belongs to the driver, and an unknown domain is an empty map. */
class Domains<Property> extends Struct {
  readonly #domains = new Map<Value, Map<Value, Value>>();

  constructor(driver: string, all: Readonly<Record<string, Property>>, valueOf: (property: Property) => Value) {
    super();
    for (const [name, property] of Object.entries(all)) {
      const slash = name.indexOf("/");
      const domain = slash < 0 ? driver : name.slice(0, slash);
      this.#domains.set(domain, this.get(domain).set(name.slice(slash + 1), valueOf(property)));
    }
  }

  get size(): number {
    return this.#domains.size;
  }

  get(key: Value): Map<Value, Value> {
    return this.#domains.get(key) ?? new Map();
  }

  has(key: Value): boolean {
    return this.#domains.has(key);
  }

  keys(): Iterable<Value> {
    return this.#domains.keys();
  }
}
