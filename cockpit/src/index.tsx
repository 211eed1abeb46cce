import { render } from "preact";
import { App } from "./views/app";

const prefersDark = matchMedia("(prefers-color-scheme: dark)");

/** Cockpit's shell stores the style that its user has chosen. */
function followStyle(): void {
  const style = localStorage.getItem("shell:style") ?? "auto";
  const isDark = style === "dark" || (style === "auto" && prefersDark.matches);
  document.documentElement.classList.toggle("pf-v6-theme-dark", isDark);
}

followStyle();
addEventListener("storage", followStyle);
prefersDark.addEventListener("change", followStyle);
render(<App />, document.body);
