// The settings of a JetStream stream under which a relay's consumers get every message, in order and on its subject.
import type { Answer } from "./jetstream-requests.ts";

type Rule = { readonly isMet: (value: unknown) => boolean; readonly need: string };

const isUnset = (value: unknown): boolean =>
  typeof value === "number" ? value <= 0 : Array.isArray(value) ? value.length === 0 : !value;

/** By the name of the setting. A server leaves out those that its release does not have. */
const rules: Readonly<Record<string, Rule>> = {
  retention: { isMet: (value) => value === "limits", need: '"limits", or messages vanish once they are read' },
  max_msgs_per_subject: { isMet: isUnset, need: "unlimited, or objects vanish from the middle of a snapshot" },
  subject_transform: { isMet: isUnset, need: "unset, or messages are stored under other subjects" },
  sources: { isMet: isUnset, need: "unset, or other messages come between the relay's" },
  subject_delete_marker_ttl: { isMet: isUnset, need: "unset, or the server adds messages of its own" },
  allow_msg_counter: { isMet: isUnset, need: "false, or the server accepts only counters" },
  no_ack: { isMet: isUnset, need: "false, or the relay cannot know what is stored" },
  sealed: { isMet: isUnset, need: "false, or nothing can be added" },
};

/** Returns what is wrong with a stream's configuration, if it is to have only the wildcard subject `subjects`. */
export function unsuitableSettings(config: Answer, subjects: string): readonly string[] {
  const hasOwnSubject = JSON.stringify(config["subjects"]) === JSON.stringify([subjects]);
  const broken = Object.entries(rules).filter(([name, { isMet }]) => !isMet(config[name]));
  return [
    ...(hasOwnSubject ? [] : [`its only subject must be ${subjects}`]),
    ...broken.map(([name, { need }]) => `${name} must be ${need}`),
  ];
}
