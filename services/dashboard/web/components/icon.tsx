// Line icons on a grid of 16 by 16. They are decoration: the text next to them carries the meaning.
import type { ReactNode } from "react";

const circle = "M8 1.75a6.25 6.25 0 1 0 0 12.5a6.25 6.25 0 0 0 0-12.5";

const paths = {
  keel: "M2.5 5c0 4 2.5 6.25 5.5 6.25S13.5 9 13.5 5M8 2.5v11.5",
  pulse: "M1.5 8h3l2-5 3 10 2-5h3",
  commit: "M8 5.5a2.5 2.5 0 1 0 0 5a2.5 2.5 0 0 0 0-5M1.5 8h4M10.5 8h4",
  timeline: "M2 4h7M5 8h9M3.5 12h6",
  logs: "M2.5 3.5h11M2.5 6.5h8M2.5 9.5h11M2.5 12.5h6",
  members: "M6.25 2h3.5v3.5h-3.5zM1.5 10.5H5V14H1.5zM11 10.5h3.5V14H11zM7 5.5l-3 5M9 5.5l3 5M5 12.25h6",
  search: "M7 2.5a4.5 4.5 0 1 0 0 9a4.5 4.5 0 0 0 0-9M10.5 10.5l3.25 3.25",
  user: "M8 2.5a2.75 2.75 0 1 0 0 5.5a2.75 2.75 0 0 0 0-5.5M2.75 14c.5-2.5 2.5-3.75 5.25-3.75s4.75 1.25 5.25 3.75",
  keyboard: "M1.5 4h13v8h-13zM4.25 6.75h.01M6.75 6.75h.01M9.25 6.75h.01M11.75 6.75h.01M5 9.5h6",
  theme: "M13.5 9.5A6 6 0 0 1 6.5 2.5a6 6 0 1 0 7 7",
  clock: `${circle}M8 4.75V8l2.25 1.5`,
  previous: "M4 3.5v9M12 3.5L6.5 8l5.5 4.5z",
  next: "M12 3.5v9M4 3.5L9.5 8 4 12.5z",
  undo: "M5.5 3L2.5 6l3 3M2.5 6H10a3.5 3.5 0 0 1 0 7H7",
  chevron: "M6 4l4 4-4 4",
  close: "M4 4l8 8M12 4l-8 8",
  lock: "M3.5 7h9v6.5h-9zM5.5 7V5a2.5 2.5 0 0 1 5 0v2",
  offline: `${circle}M3.75 3.75l8.5 8.5`,
  ok: `${circle}M5.25 8.25l2 2 3.5-4`,
  pending: `${circle}M5.25 8h.01M8 8h.01M10.75 8h.01`,
  failed: "M8 2l6.5 11.5h-13zM8 6.5v3M8 11.5h.01",
  done: `${circle}M5.5 8h5`,
  none: "M8 6.5a1.5 1.5 0 1 0 0 3a1.5 1.5 0 0 0 0-3",
} as const;

export type IconName = keyof typeof paths;

export function Icon({ name }: { readonly name: IconName }): ReactNode {
  return (
    <svg className={`icon icon-${name}`} viewBox="0 0 16 16" aria-hidden>
      <path d={paths[name]} />
    </svg>
  );
}
