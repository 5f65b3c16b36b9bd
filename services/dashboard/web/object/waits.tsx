// What a stuck object waits for.
import type { ReactNode } from "react";
import type { Wait } from "@keelson/history";
import { attributionsOf, AttributionText } from "../components/verdict.tsx";

export function Waits({ waits }: { readonly waits: readonly Wait[] }): ReactNode {
  return (
    <ul className="waits">
      {waits.map(({ object, message, waits: inner, ...verdict }, index) => (
        <li key={index}>
          <strong>{object}</strong> {message}
          {attributionsOf(verdict).map((attribution) => (
            <p key={attribution.change.revision}>
              <AttributionText attribution={attribution} />
            </p>
          ))}
          {inner.length > 0 && <Waits waits={inner} />}
        </li>
      ))}
    </ul>
  );
}
