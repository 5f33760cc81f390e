import { Store } from "../lib/store";
import { TONE_ICONS, type Tone } from "./display";
import { Icon } from "./icon";

const toasts = new Store<{ text: string; tone: Tone }[]>([]);

export function showToast(text: string, tone: Tone = "good") {
  const toast = { text, tone };
  toasts.set([...toasts.value, toast]);
  setTimeout(() => toasts.set(toasts.value.filter((other) => other !== toast)), tone === "bad" ? 20_000 : 4000);
}

export const Toasts = () => (
  <div class="toasts" role="status">
    {toasts.use().map(({ text, tone }) => (
      <div class={`toast ${tone}`}>
        <Icon name={TONE_ICONS[tone]} />
        {text}
      </div>
    ))}
  </div>
);
