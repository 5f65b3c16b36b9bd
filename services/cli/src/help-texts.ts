// The name, summary and help of every command. In the bundled program, this loads none of the commands.
import { usualDataDir } from "@keelson/supervisor";
import { helpTemplates } from "./help-texts.precomputed.ts";

export const helpTexts = helpTemplates.map(({ parts, ...rest }) => ({
  ...rest,
  help: parts.join(`(default ${usualDataDir})`),
}));
