// All operations, by the name under which a browser starts them. The web application takes its types from here.
import { consequences, perform, preview } from "./actions/actions.ts";
import { editableYaml } from "./actions/edit.ts";
import { change, changes } from "./views/changes.ts";
import { clock, revisionAt } from "./views/clock.ts";
import { controlPlane } from "./views/control-plane.ts";
import { list } from "./views/list.ts";
import { logs } from "./views/logs.ts";
import { blame, causes, events, object } from "./views/object.ts";
import { problems } from "./views/problems.ts";
import { relatives } from "./views/relatives.ts";
import { session } from "./views/session.ts";
import { terminal } from "./views/terminal.ts";
import { timeline } from "./views/timeline.ts";
import { usage } from "./views/usage.ts";

export const operations = {
  session,
  clock,
  revisionAt,
  problems,
  changes,
  change,
  timeline,
  list,
  object,
  blame,
  causes,
  events,
  relatives,
  logs,
  usage,
  terminal,
  controlPlane,
  editableYaml,
  preview,
  consequences,
  perform,
};

export type Operations = typeof operations;
