// Around Kubernetes 1.10, `kubectl cluster-info dump` printed its internal Go types: with capitalized fields, with the
// metadata among them, and without kinds. This gives such an object the form of the API. Pure.
import { isJsonObject, isList, type JsonObject, type JsonValue, objectAt } from "@keelson/api";

/** The keys within these fields are the user's. */
const userMaps = /^(?:labels|annotations|matchLabels|NodeSelector|Selector)$/;

/** The object, or the pod template, as the API has it. Only the fields of its metadata begin in lower case. */
export function fromInternalType(object: JsonObject): JsonObject {
  const { metadata = [], others = [] } = Object.groupBy(Object.entries(object), ([key]) =>
    /^[a-z]/.test(key) ? "metadata" : "others",
  );
  const own = objectAt(converted(Object.fromEntries(others)));
  const hostNetwork = objectAt(own, "spec", "securityContext")["hostNetwork"];
  return {
    ...own,
    metadata: Object.fromEntries(metadata),
    ...(hostNetwork === true && { spec: { ...objectAt(own, "spec"), hostNetwork } }),
  };
}

function converted(value: JsonValue, key = ""): JsonValue {
  if (isList(value)) return value.map((item) => converted(item));
  if (!isJsonObject(value) || userMaps.test(key)) return value;
  if (key === "Template") return fromInternalType(value);
  // `HTTPGet` becomes `httpGet`, and `UID` becomes `uid`.
  const apiName = (name: string) => name.replace(/^[A-Z]+(?=[A-Z][a-z]|$)|^[A-Z]/, (start) => start.toLowerCase());
  const present = Object.entries(value).filter(([, inner]) => inner !== "");
  return Object.fromEntries(present.map(([name, inner = null]) => [apiName(name), converted(inner, name)]));
}
