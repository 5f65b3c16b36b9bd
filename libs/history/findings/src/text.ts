// Makes text from a cluster fit to show. Anybody who can run a pod writes its log and its termination message, and
// programs print their passwords, so every text of a finding passes through `presentable`.
import { quoteLengthMax } from "./limits.ts";

const masked = "***";
const passwordName = String.raw`[\w.-]{0,40}(?:password|passwd|passphrase|pwd|_pass)(?:[_-]\w{1,20})?`;
const tokenName = String.raw`[\w.-]{0,40}(?:secret|token|credentials?|(?:api|access|secret|private|account)[_-]?key|signature|\bsig)`;
const value = String.raw`(?:\\?"[^"]*"?|'[^']*'?|[^\s,;&]+)`;

/** Each pattern's first group stays, and the rest of its match is masked. */
const credentials: readonly RegExp[] = [
  /(-----BEGIN [A-Z ]{0,20}PRIVATE KEY-----).*/g,
  // The password in a URL, which may itself contain "@", and in a data source name of Go's MySQL driver.
  /(:\/\/[^\s/:@]{0,100}:)[^\s/]+(?=@)/g,
  /(\b[\w.-]{1,64}:)[^\s/]+(?=@(?:tcp|unix)\()/g,
  /(\b(?:authorization|cookie)\\?["']?\s*[:=]\s*\\?["'[]?)(?:\w+ )?[^\s"']+/gi,
  /(\bbearer )[\w.~+/=-]{12,}/gi,
  // MySQL's "(using password: YES)" tells whether one was sent at all.
  new RegExp(String.raw`(\b${passwordName}\\?["']?\s*[:=]\s*)(?!(?:YES|NO)\))${value}`, "gi"),
  new RegExp(String.raw`(--?(?:${passwordName}|${tokenName})(?: |", ?"))(?!-)${value}`, "gi"),
  // In a chain of errors, such as "cannot fetch token: account not found", a colon is followed by plain words.
  new RegExp(String.raw`(\b${tokenName}\\?["']?\s*(?:=\s*|:\s*(?![a-z]{1,16}:? )(?![a-z\s]*$)))${value}`, "gi"),
  new RegExp(String.raw`(\b${tokenName}\\?["']?:\s*)[a-z]+$`, "gi"),
  // Tokens that are known by their form: JWTs, and those of AWS, GitHub, GitLab, Slack, Google and Stripe.
  /()\beyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*/g,
  /()\b(?:A[KS]IA[A-Z0-9]{16}|(?:gh[pousr]_|github_pat_|glpat-|xox[a-z]-|AIza|sk[_-](?:live|test|proj)[_-])[\w-]{16,})/g,
];

/** One line of bounded length, with credentials masked and control characters written as escapes. */
export function presentable(text: string): string {
  // A credential that the final cut splits must still be recognized, so more than will be shown is searched.
  let line = withoutColors(text.slice(0, 2 * quoteLengthMax))
    .replace(/[\t\r\n]+/g, " ")
    .trim();
  for (const pattern of credentials) line = line.replace(pattern, `$1${masked}`);
  const shown = line.length > quoteLengthMax ? `${line.slice(0, quoteLengthMax)}…` : line;
  return shown.replace(/[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu, (one) => `\\u{${one.codePointAt(0)?.toString(16)}}`);
}

/** The text without a terminal's color codes. */
export function withoutColors(text: string): string {
  return text.replace(/\p{Cc}\[[\d;]*m/gu, "");
}

/** Whether a variable or key with this name is likely to hold a credential, so that its value must not be shown. */
export function isCredentialName(name: string): boolean {
  return /pass|pwd|secret|token|credential|key$|auth/i.test(name);
}

/** The first few distinct items as a list for a sentence: "a, b, c and 2 more". */
export function listed(items: Iterable<string>, shownMax = 3): string {
  const all = [...new Set(items)];
  const shown = all.slice(0, shownMax).join(", ");
  return all.length > shownMax ? `${shown} and ${all.length - shownMax} more` : shown;
}
