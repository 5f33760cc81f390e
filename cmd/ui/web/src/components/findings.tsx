import type { Schema } from "../api/types";
import { t } from "../i18n";
import { wordFinding } from "../api/findings";
import { Badge, Prose, type Tone } from "./display";

type Finding = Schema<"Finding">;

export function Findings({ findings }: { findings: Finding[] }) {
  const levels: Record<Finding["level"], [Tone, string]> = {
    problem: ["bad", t("Problem")],
    warning: ["warn", t("Warning")],
    note: ["neutral", t("Note")],
  };
  return (
    <ul class="findings">
      {findings.map(wordFinding).map(({ level, where, finding, remedy }) => (
        <li>
          <Badge tone={levels[level][0]}>{levels[level][1]}</Badge>
          <div>
            <p>
              <strong>
                <Prose text={finding} />
              </strong>{" "}
              <span class="muted where">{where}</span>
            </p>
            {remedy && (
              <p class="muted">
                {t("Remedy:")} <Prose text={remedy} />
              </p>
            )}
          </div>
        </li>
      ))}
    </ul>
  );
}
