// What a stuck object waits for.
import type { ReactNode } from "react";
import type { Wait } from "@keelson/history";
import { ChangeSentence, RevisionLink } from "../components/change.tsx";

export function Waits({ waits }: { readonly waits: readonly Wait[] }): ReactNode {
  return (
    <ul className="waits">
      {waits.map(({ object, message, change, waits: inner }, index) => (
        <li key={index}>
          <strong>{object}</strong> {message}
          {change && (
            <p>
              Caused by <ChangeSentence change={change} /> <RevisionLink revision={change.revision} />
            </p>
          )}
          {inner.length > 0 && <Waits waits={inner} />}
        </li>
      ))}
    </ul>
  );
}
