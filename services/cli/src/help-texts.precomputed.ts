// Every command's help, taken from the catalogue. The bundler runs this module and keeps only its result, so a help text
// must not depend on the machine or the user. The one exception is the default data directory, which is left open here.
import { usualDataDir } from "@keelson/supervisor";
import { commands } from "./catalogue.ts";

export const helpTemplates = commands.map(({ name, summary, help, isTool }) => ({
  name,
  summary,
  /** The parts of the help before, between and after its mentions of the default data directory. */
  parts: help.split(`(default ${usualDataDir})`),
  /** True if `keelson NAME --help` prints the help of another program, as it does for kubectl. */
  passesHelpOn: isTool?.(["--help"]) === true,
}));
