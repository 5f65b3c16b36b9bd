// The page for a user who is not signed in.
import { type ReactNode, useState } from "react";
import { Icon } from "../components/icon.tsx";
import { Notice } from "../components/states.tsx";
import { connection } from "../connection/connection.ts";
import { signInMethod, startOidcSignIn, storeTokens } from "../connection/credentials.ts";
import { capitalized } from "../format.ts";

export function SignIn({ problem: earlier }: { readonly problem: string }): ReactNode {
  const [[token, setToken], [problem, setProblem]] = [useState(""), useState("")];
  return (
    <main className="centered">
      <form
        className="card sign-in"
        onSubmit={(event) => {
          event.preventDefault();
          storeTokens({ token: token.trim().replace(/^Bearer\s+/i, "") });
          connection.open();
        }}
      >
        <h1 className="brand">
          <Icon name="keel" /> Keelson
        </h1>
        {(problem || earlier) !== "" && <Notice tone="failed">{capitalized(problem || earlier)}</Notice>}
        {signInMethod === "oidc" && (
          <button
            type="button"
            className="primary"
            onClick={() => void startOidcSignIn().catch((error: Error) => setProblem(error.message))}
          >
            Sign in with your identity provider
          </button>
        )}
        {signInMethod === "key" ? (
          <p>
            Open the whole address that <code>keelson up</code> or <code>keelson dashboard</code> printed. It ends with
            a key.
          </p>
        ) : (
          <>
            <label className="field stacked">
              <span>Bearer token</span>
              <input
                type="password"
                required
                autoComplete="off"
                value={token}
                onChange={({ target }) => setToken(target.value)}
              />
            </label>
            <button type="submit" className={signInMethod === "token" ? "primary" : ""}>
              Sign in
            </button>
            <p className="muted">You see and do what your own permissions allow.</p>
          </>
        )}
      </form>
    </main>
  );
}
