// Starts the web application.
import { createRoot } from "react-dom/client";
import { connection } from "./connection/connection.ts";
import { completeSignIn } from "./connection/credentials.ts";
import { App } from "./shell/app.tsx";
import { applyTheme } from "./shell/theme.ts";

applyTheme();
const problem = await completeSignIn().then(
  () => "",
  (error: Error) => error.message,
);
connection.open();
createRoot(document.getElementById("root") as HTMLElement).render(<App signInProblem={problem} />);
