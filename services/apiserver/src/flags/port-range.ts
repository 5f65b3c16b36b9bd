// The value of --service-node-port-range.

/** FROM-TO, FROM+OFFSET, or one port. */
export function parsePorts(text: string): { from: number; to: number } | undefined {
  const match = /^(\d{1,5})(?:([-+])(\d{1,5}))?$/.exec(text);
  const [from, second] = [Number(match?.[1]), Number(match?.[3] ?? 0)];
  const to = match?.[2] === "-" ? second : from + second;
  return match !== null && from > 0 && to >= from && to <= 65_535 ? { from, to } : undefined;
}
