// Determines what a hollow container does: from a pod annotation, an image of the test registry, or its command.
// Anything else is treated as a server that runs until it is stopped.
import { type Behaviour, behaviourAnnotation, parseBehaviour } from "@keelson/api";
import { type Program, type ProgramWorld, unknownProgram } from "./program.ts";
import { readsCommands, runCommandLine } from "./shell.ts";

/** Images of this registry are behaviours: `keelson.test/exit:1?after=2s`. */
const behaviourRegistry = "keelson.test/";

/** What the runtime knows of a container when it starts. */
export type ContainerStart = {
  readonly name: string;
  readonly image: string;
  readonly command: readonly string[];
  readonly args: readonly string[];
  readonly stdin: boolean;
  readonly annotations: Readonly<Record<string, string>>;
};

/** The behaviour that annotation or image ask for; undefined when the command decides. */
export function configuredBehaviour(start: ContainerStart): Behaviour | undefined {
  const annotation =
    start.annotations[behaviourAnnotation + start.name] ?? start.annotations[`${behaviourAnnotation}all`];
  if (annotation !== undefined) return parseBehaviour(annotation);
  const at = start.image.indexOf(behaviourRegistry);
  if (at < 0) return undefined;
  const [reference = "", query = ""] = start.image.slice(at + behaviourRegistry.length).split("?");
  const [verb = "", tag = "0"] = reference.split(":");
  return parseBehaviour(verb === "exit" ? `exit=${tag},${query}` : query);
}

/** The program of a container. */
export function programOf(start: ContainerStart, world: ProgramWorld): Program {
  const asked = configuredBehaviour(start);
  if (asked !== undefined) {
    world.ignoresTerm = asked.ignoresTerm;
    return follow(asked);
  }
  const words = [...start.command, ...start.args];
  // Without input a shell would exit at once, but a container that asks for one is meant to stay.
  if (readsCommands(words) && !start.stdin) return forever();
  if (words.length > 0) return runCommandLine(words, world);
  if (world.endsByItself || !isShellImage(start.image)) return unknownProgram("the image's command", world);
  return runCommandLine(["sh"], { ...world, hasTerminal: start.stdin && world.hasTerminal === true });
}

/** The command that the kubelet execs in place of network probes, since hollow pods have no network. */
export const networkProbeCommand = "keelson-probe";

function* follow(behaviour: Behaviour): Program {
  if (behaviour.exitCode === undefined) return yield* forever();
  if (behaviour.afterMs > 0) yield { kind: "sleep", ms: behaviour.afterMs };
  return behaviour.exitCode;
}

function* forever(): Program {
  yield { kind: "forever" };
  return 0;
}

/** Images whose default command is a shell, which ends without a terminal. */
function isShellImage(image: string): boolean {
  return /(^|\/)(busybox|alpine|ubuntu|debian|centos|fedora|bash|hello-world|perl|python)(:|@|$)/.test(image);
}
