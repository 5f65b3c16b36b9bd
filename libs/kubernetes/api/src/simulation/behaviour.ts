// The pod annotations that script a simulated container. The runtime follows them, and the API server warns about what
// the runtime would ignore.
import { closest, parseDuration } from "@keelson/base";
import { childAt, type Fields, objectAt, objectsAt, stringAt } from "../object/fields.ts";
import { parseQuantity, quantityMilliValue, quantityValue } from "../values/quantity.ts";

/** Pod annotation prefix; the rest is a container's name, or `all`. */
export const behaviourAnnotation = "hollow.keelson.dev/";

/** Settings parsed from an annotation or an image name. */
export type Behaviour = {
  /** Undefined: runs for ever. */
  readonly exitCode: number | undefined;
  readonly afterMs: number;
  readonly ignoresTerm: boolean;
  readonly startError: string | undefined;
  /** Exit code of network probes. */
  readonly probeCode: number;
  /** Simulated usage while running, in millicores and bytes. */
  readonly cpuMilli: number;
  readonly memoryBytes: number;
};

type Word = {
  readonly example: string;
  /** Undefined if the value is invalid. */
  readonly parse: (value: string) => Partial<Behaviour> | undefined;
};

const words: ReadonlyMap<string, Word> = new Map<string, Word>([
  [
    "exit",
    { example: "exit=1", parse: (value) => (/^-?\d*$/.test(value) ? { exitCode: Number(value) & 0xff } : undefined) },
  ],
  ["after", { example: "after=2s", parse: (value) => ifDefined(parseDuration(value), (afterMs) => ({ afterMs })) }],
  ["start-error", { example: "start-error=TEXT", parse: (startError) => ({ startError }) }],
  [
    "probe",
    {
      example: "probe=fail",
      parse: (value) => (value === "fail" || value === "pass" ? { probeCode: value === "fail" ? 1 : 0 } : undefined),
    },
  ],
  [
    "ignore-term",
    { example: "ignore-term", parse: (value) => (/^(true)?$/.test(value) ? { ignoresTerm: true } : undefined) },
  ],
  [
    "cpu",
    {
      example: "cpu=250m",
      parse: (value) => ifDefined(parseQuantity(value), (cpu) => ({ cpuMilli: quantityMilliValue(cpu) })),
    },
  ],
  [
    "memory",
    {
      example: "memory=64Mi",
      parse: (value) => ifDefined(parseQuantity(value), (memory) => ({ memoryBytes: quantityValue(memory) })),
    },
  ],
]);

function ifDefined<T>(
  value: T | undefined,
  settings: (value: T) => Partial<Behaviour>,
): Partial<Behaviour> | undefined {
  return value === undefined ? undefined : settings(value);
}

/** Reads `exit=1,after=2s,ignore-term,probe=fail,start-error=text,cpu=250m,memory=64Mi`, and skips invalid words. */
export function parseBehaviour(text: string): Behaviour {
  let behaviour: Behaviour = {
    exitCode: undefined,
    afterMs: 0,
    ignoresTerm: false,
    startError: undefined,
    probeCode: 0,
    cpuMilli: 0,
    memoryBytes: 0,
  };
  for (const { name, value } of partsOf(text)) behaviour = { ...behaviour, ...words.get(name)?.parse(value) };
  return behaviour;
}

function partsOf(text: string): readonly { readonly part: string; readonly name: string; readonly value: string }[] {
  const parts = text.split(/[,&]/).map((part) => part.trim());
  return parts
    .filter((part) => part !== "")
    .map((part) => {
      const [name = "", ...value] = part.split("=");
      return { part, name, value: value.join("=") };
    });
}

/** Where kinds keep a pod or its template. */
const templatePaths = [["spec", "jobTemplate", "spec", "template"], ["spec", "template"], ["template"], []] as const;

/** Whether a pod, or the template of a workload, has such an annotation. */
export function isScripted(object: Fields): boolean {
  return templatePaths.some((path) =>
    Object.keys(objectAt(object, ...path, "metadata", "annotations")).some((key) =>
      key.startsWith(behaviourAnnotation),
    ),
  );
}

/** A warning for each such annotation of a pod or workload, or word in it, that has no effect. */
export function behaviourWarnings(object: Fields): readonly string[] {
  const podPath = templatePaths.find((path) => objectsAt(object, ...path, "spec", "containers").length > 0);
  if (podPath === undefined) return [];
  const spec = childAt(object, ...podPath, "spec");
  return (podPath.length === 0 ? [podPath] : [[], podPath]).flatMap((path) =>
    Object.entries(objectAt(object, ...path, "metadata", "annotations")).flatMap(([key, value]) => {
      if (!key.startsWith(behaviourAnnotation) || typeof value !== "string") return [];
      const problems =
        path === podPath
          ? [...containerProblems(spec, key.slice(behaviourAnnotation.length)), ...wordProblems(value)]
          : [`has no effect here; put it in ${podPath.join(".")}.metadata.annotations`];
      return problems.map((problem) => `${[...path, "metadata"].join(".")}.annotations[${key}]: ${problem}`);
    }),
  );
}

function containerProblems(spec: Fields, name: string): readonly string[] {
  const containers = ["containers", "initContainers", "ephemeralContainers"].flatMap((list) => objectsAt(spec, list));
  const names = [...containers.map((container) => stringAt(container, "name")), "all"];
  return names.includes(name) ? [] : [`has no effect: there is no container "${name}"; use one of ${names.join(", ")}`];
}

function wordProblems(text: string): readonly string[] {
  const problems = partsOf(text).flatMap(({ part, name, value }) => {
    const word = words.get(name);
    if (word?.parse(value) !== undefined) return [];
    const meant = word ?? words.get(closest(name, words.keys()) ?? "");
    const examples = meant === undefined ? [...words.values()] : [meant];
    const reason = word === undefined ? "it is not known" : "its value is invalid";
    return [
      `${JSON.stringify(part)} is ignored, because ${reason}; try ${examples.map(({ example }) => example).join(", ")}`,
    ];
  });
  const { exitCode, afterMs } = parseBehaviour(text);
  const isAfterAlone = problems.length === 0 && exitCode === undefined && afterMs > 0;
  return isAfterAlone ? ['"after" has no effect without "exit"'] : problems;
}
