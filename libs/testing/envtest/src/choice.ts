// The environment variable that chooses what runs beside the API server.
import type { Components } from "./components.ts";

export const choiceVariable = "KEELSON_ENVTEST_CONTROLLERS";

export type Choice =
  | { readonly ok: true; readonly components: Components | undefined }
  | { readonly ok: false; readonly problem: string };

/**
 * Reads a comma-separated list of `all`, `controllers`, `scheduler`, `nodes`, `nodes=COUNT` and names of controllers. A
 * leading `-` leaves one out. `components` is undefined if nothing is to run. The controller manager checks the names.
 */
export function parseChoice(text: string | undefined): Choice {
  const items = (text ?? "")
    .toLowerCase()
    .split(/[\s,]+/)
    .filter((item) => item !== "");
  if (items.length === 0 || /^(none|false|off|no|0)$/.test(items.join())) return { ok: true, components: undefined };
  const isAll = items.some((item) => allWords.test(item));
  const has = (name: string): boolean => (isAll || items.includes(name)) && !items.includes(`-${name}`);
  const count = items.findLast((item) => item.startsWith("nodes="))?.slice("nodes=".length);
  if (count !== undefined && !/^\d+$/.test(count))
    return { ok: false, problem: `${choiceVariable}: nodes= needs a whole number, not "${count}"` };
  const named = items.filter((item) => !allWords.test(item) && !/^-?(controllers|scheduler|nodes)$|^nodes=/.test(item));
  const components: Components = {
    controllers: [...(has("controllers") ? ["*"] : []), ...named],
    hasScheduler: has("scheduler"),
    nodes: items.includes("-nodes") ? 0 : Number(count ?? has("nodes")),
  };
  if (items.every((item) => item.startsWith("-")))
    return { ok: false, problem: `${choiceVariable} only leaves things out: begin it with "all,"` };
  return { ok: true, components };
}

const allWords = /^(all|\*|true|on|yes|1)$/;
