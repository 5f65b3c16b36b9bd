// Gets and keeps the token for the WebSocket. It is in storage and not in a cookie, because a browser sends the cookies
// of localhost to every port.
import type { SignInMethod, Tokens } from "../../src/protocol.ts";

export const signInMethod = document.documentElement.dataset["signIn"] as SignInMethod;

/** A personal key lasts, so that a bookmark works. A user's token ends with the tab. */
export const storage = signInMethod === "key" ? localStorage : sessionStorage;

type PendingSignIn = {
  readonly state: string;
  readonly verifier: string;
  readonly returnTo: string;
  readonly asksConsent: boolean;
};

/** Changes whenever the user signs out. A tab that was asleep then finds that its tokens are from before. */
const signOutKey = "signed-out";

type Stored = Tokens & { readonly lastSignOut: string | null };

export function storedTokens(): Tokens | undefined {
  const stored = read<Stored>(storage, "tokens");
  if (stored === undefined || (stored.lastSignOut ?? null) === localStorage.getItem(signOutKey)) return stored;
  sessionStorage.clear();
  return undefined;
}

export function storeTokens(tokens: Tokens | undefined): void {
  if (tokens === undefined) storage.removeItem("tokens");
  else storage.setItem("tokens", JSON.stringify({ ...tokens, lastSignOut: localStorage.getItem(signOutKey) }));
}

/** Signs out every tab of this browser, and discards their drafts. */
export function signOut(): void {
  localStorage.setItem(signOutKey, crypto.randomUUID());
  dispatchEvent(new StorageEvent("storage", { key: signOutKey }));
}

export function onSignOut(listener: () => void): void {
  addEventListener("storage", ({ key }) => {
    if (key !== signOutKey) return;
    sessionStorage.clear();
    listener();
  });
}

/** Takes the key or the authorization code out of the address, if it has one. */
export async function completeSignIn(): Promise<void> {
  const key = new URLSearchParams(location.hash.slice(1)).get("key");
  if (key !== null) {
    history.replaceState(null, "", location.pathname + location.search);
    return redeemKey(key);
  }
  if (location.pathname !== "/callback") return;
  const answer = new URLSearchParams(location.search);
  const pending = read<PendingSignIn>(sessionStorage, "sign-in");
  sessionStorage.removeItem("sign-in");
  history.replaceState(null, "", pending?.returnTo ?? "/");
  if (pending === undefined || pending.state !== answer.get("state"))
    throw new Error("this sign-in was not started in this tab");
  if (answer.has("error")) throw new Error(answer.get("error_description") ?? answer.get("error") ?? "");
  const tokens = await post("code", { code: answer.get("code"), verifier: pending.verifier });
  storeTokens(tokens);
  if (tokens.needsConsent && !pending.asksConsent) await startOidcSignIn({ asksConsent: true });
}

async function redeemKey(key: string): Promise<void> {
  storeTokens(await post("key", { key }));
}

export async function startOidcSignIn({ asksConsent = false } = {}): Promise<void> {
  const random = (): string => base64Url(crypto.getRandomValues(new Uint8Array(32)));
  const pending: PendingSignIn = {
    state: random(),
    verifier: random(),
    returnTo: location.pathname + location.search,
    asksConsent,
  };
  const digest = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(pending.verifier));
  const { url } = await post<{ url: string }>("start", {
    state: pending.state,
    asksConsent,
    challenge: base64Url(new Uint8Array(digest)),
  });
  sessionStorage.setItem("sign-in", JSON.stringify(pending));
  location.assign(url);
}

/** After `refused`, the user has to sign in again. `unavailable`: the provider or the dashboard did not answer. */
export async function refreshTokens(): Promise<Tokens | "refused" | "unavailable"> {
  const refreshToken = storedTokens()?.refreshToken;
  if (refreshToken === undefined) return "refused";
  try {
    const tokens = await post("refresh", { refreshToken });
    // The user may have signed out meanwhile.
    if (storedTokens()?.refreshToken !== refreshToken) return "unavailable";
    storeTokens(tokens);
    return tokens;
  } catch (error) {
    return error instanceof Refusal ? "refused" : "unavailable";
  }
}

class Refusal extends Error {}

async function post<Answer = Tokens>(step: string, body: object): Promise<Answer> {
  const response = await fetch(`/auth/${step}`, { method: "POST", body: JSON.stringify(body) });
  const answer = (await response.json()) as Answer & { message?: string };
  if (!response.ok) throw response.status === 400 ? new Refusal(answer.message) : new Error(answer.message);
  return answer;
}

function read<T>(from: Storage, name: string): T | undefined {
  return (JSON.parse(from.getItem(name) ?? "null") as T | null) ?? undefined;
}

function base64Url(bytes: Uint8Array): string {
  return btoa(String.fromCharCode(...bytes))
    .replaceAll("+", "-")
    .replaceAll("/", "_")
    .replaceAll("=", "");
}
