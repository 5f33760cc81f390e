import { preference } from "./store";

const systemTheme = matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light";

export const theme = preference("theme", ["light", "dark"], systemTheme);

const apply = () => (document.documentElement.dataset.theme = theme.value);
theme.subscribe(apply);
apply();

/** The current value of a color in tokens.css, for drawing on a canvas. */
export function resolveColor(token: string): string {
  const probe = document.body.appendChild(document.createElement("i"));
  probe.style.color = `var(${token})`;
  const { color } = getComputedStyle(probe);
  probe.remove();
  return color;
}
