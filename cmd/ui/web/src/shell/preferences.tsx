import { Button, IconButton } from "../components/button";
import { language, t } from "../i18n";
import { theme } from "../lib/theme";

export function Preferences() {
  const dark = theme.use() === "dark";
  const english = language.value === "en";
  return (
    <div class="row">
      <Button small kind="ghost" icon="globe" onClick={() => language.set(english ? "zh-CN" : "en")}>
        <span lang={english ? "zh-CN" : "en"}>{english ? "中文" : "English"}</span>
      </Button>
      <span class="grow" />
      <IconButton
        icon={dark ? "sun" : "moon"}
        label={dark ? t("Light theme") : t("Dark theme")}
        onClick={() => theme.set(dark ? "light" : "dark")}
      />
    </div>
  );
}
