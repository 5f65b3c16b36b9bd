// All operations, by the name under which a browser starts them. The web application takes its types from here.
import { consequences, perform, preview } from "./actions/actions.ts";
import { editableYaml } from "./actions/edit.ts";
import { view } from "./view.ts";
import { change, changes } from "./views/changes.ts";
import { clock, revisionAt } from "./views/clock.ts";
import { controlPlane } from "./views/control-plane.ts";
import { events } from "./views/events.ts";
import { clusterProblems, incidents } from "./views/incidents.ts";
import { list } from "./views/list.ts";
import { logs } from "./views/logs.ts";
import { blame, causes, object } from "./views/object.ts";
import { outages } from "./views/outages.ts";
import { problems } from "./views/problems.ts";
import { relatives } from "./views/relatives.ts";
import { search } from "./views/search.ts";
import { session } from "./views/session.ts";
import { terminal } from "./views/terminal.ts";
import { timeline } from "./views/timeline.ts";
import { usage } from "./views/usage.ts";

export const operations = {
  session: view("nothing", session),
  outages: view("nothing", outages),
  controlPlane: view("nothing", controlPlane),
  clusterProblems: view("nothing", clusterProblems),
  incidents: view("nothing", incidents),
  problems: view("cluster", problems),
  list: view("cluster", list),
  search: view("cluster", search),
  object: view("cluster", object),
  blame: view("cluster", blame),
  events: view("cluster", events),
  relatives: view("cluster", relatives),
  logs: view("cluster", logs),
  usage: view("cluster", usage),
  editableYaml: view("cluster", editableYaml),
  preview: view("cluster", preview),
  clock: view("history", clock),
  changes: view("history", changes),
  change: view("history", change),
  causes: view("history", causes),
  timeline: view("history", timeline),
  // These are not started again after a failure.
  revisionAt,
  consequences,
  perform,
  terminal,
};

export type Operations = typeof operations;
