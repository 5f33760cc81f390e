import type { ComponentChildren } from "preact";
import { useId, useState } from "preact/hooks";
import { t } from "../i18n";
import { Button, IconButton } from "./button";
import { Icon } from "./icon";

export interface Bound<T> {
  value: T;
  onChange: (value: T) => void;
}

interface Labeled<T> extends Bound<T> {
  label: string;
  hint?: string;
}

/** A value, or a value and its label. */
export type Option<T> = T | readonly [T, string];
const labeled = <T extends string>(option: Option<T>) =>
  typeof option === "string" ? ([option, option] as const) : option;

/** The state of a form. `bind` returns the properties that connect a control to one of the values. */
export function useForm<T extends object>(initial: T) {
  const [values, setValues] = useState(initial);
  const bind = <K extends keyof T>(name: K): Bound<T[K]> => ({
    value: values[name],
    onChange: (value) => setValues((old) => ({ ...old, [name]: value })),
  });
  return [values, bind] as const;
}

function Field({
  label,
  hint,
  children,
}: {
  label: string;
  hint?: string;
  children: (id: string) => ComponentChildren;
}) {
  const id = useId();
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {children(id)}
      {hint && <p>{hint}</p>}
    </div>
  );
}

/** Integers are entered as text, because a number input would round 64-bit values. */
export const DIGITS = "\\d{1,19}";

export const optionalNumber = (text: string) => (text ? Number(text) : undefined);
export const splitList = (text: string) => text.split(/[\s,]+/).filter(Boolean);

interface TextProps extends Labeled<string> {
  type?: "password" | "datetime-local";
  required?: boolean;
  pattern?: string;
  step?: number;
  placeholder?: string;
  autocomplete?: string;
}

export const TextField = ({ label, hint, onChange, type, autocomplete = "off", ...input }: TextProps) => (
  <Field label={label} hint={hint}>
    {(id) => (
      <input
        id={id}
        class="input"
        spellcheck={false}
        autocomplete={autocomplete}
        // Preact has an attribute type for each kind of input, and none for a union of kinds.
        type={type as "password"}
        {...input}
        onInput={(event) => onChange(event.currentTarget.value)}
      />
    )}
  </Field>
);

export const TextArea = ({
  label,
  hint,
  onChange,
  ...input
}: Labeled<string> & { rows: number; disabled?: boolean }) => (
  <Field label={label} hint={hint}>
    {(id) => (
      <textarea
        id={id}
        class="input"
        spellcheck={false}
        {...input}
        onInput={(event) => onChange(event.currentTarget.value)}
      />
    )}
  </Field>
);

type SelectProps<T> = Labeled<T> & { options: readonly Option<NoInfer<T>>[] };

/** Its label is not visible. */
export function Select<T extends string>({ id, label, value, onChange, options }: SelectProps<T> & { id?: string }) {
  return (
    <span class="adorned select">
      <select
        id={id}
        class="input"
        aria-label={label}
        value={value}
        onChange={(event) => onChange(event.currentTarget.value as T)}
      >
        {options.map(labeled).map(([choice, text]) => (
          <option value={choice}>{text}</option>
        ))}
      </select>
      <Icon name="down" />
    </span>
  );
}

export function SelectField<T extends string>(props: SelectProps<T>) {
  return (
    <Field label={props.label} hint={props.hint}>
      {(id) => <Select id={id} {...props} />}
    </Field>
  );
}

export function Segmented<T extends string>({
  label,
  value,
  onChange,
  options,
  disabled,
}: SelectProps<T> & { disabled?: (option: T) => boolean }) {
  return (
    <div class="segmented" role="group" aria-label={label}>
      {options.map(labeled).map(([choice, text]) => (
        <button
          type="button"
          aria-pressed={choice === value}
          disabled={disabled?.(choice)}
          onClick={() => onChange(choice)}
        >
          {text}
        </button>
      ))}
    </div>
  );
}

export const Checkbox = ({ label, value, onChange }: Labeled<boolean>) => (
  <label class="check">
    <input type="checkbox" checked={value} onChange={(event) => onChange(event.currentTarget.checked)} />
    {label}
  </label>
);

export const SearchBox = ({
  label,
  value,
  onChange,
  grow,
  placeholder = label,
}: Labeled<string> & { grow?: boolean; placeholder?: string }) => (
  <span class={`adorned search ${grow ? "grow" : ""}`}>
    <Icon name="search" />
    <input
      type="search"
      class="input"
      aria-label={label}
      placeholder={placeholder}
      spellcheck={false}
      value={value}
      onInput={(event) => onChange(event.currentTarget.value)}
    />
  </span>
);

export interface Pair {
  name: string;
  value: string;
}

/** An editable list of names and values. Other properties of a pair are kept until its value is edited. */
export function PairsField<T extends Pair>({
  label,
  value: pairs,
  onChange,
  addLabel,
  multiline,
}: Labeled<(T | Pair)[]> & { addLabel: string; multiline?: boolean }) {
  const replace = (index: number, ...replacement: Pair[]) =>
    onChange(pairs.flatMap((pair, i) => (i === index ? replacement : [pair])));
  function box(pair: T | Pair, index: number, part: keyof Pair, title: string) {
    const common = {
      "class": "input mono",
      "required": part === "name",
      "aria-label": title,
      "placeholder": title,
      "value": pair[part],
      "onInput": (event: Event) => replace(index, { ...pair, [part]: (event.currentTarget as HTMLInputElement).value }),
    };
    // An <input> drops line breaks.
    return multiline ? (
      <textarea {...common} spellcheck={false} rows={Math.min(pair[part].split("\n").length, 5)} />
    ) : (
      <input {...common} />
    );
  }
  return (
    <fieldset class="field">
      <legend>{label}</legend>
      {pairs.map((pair, index) => (
        <div class="row">
          {box(pair, index, "name", t("Name"))}
          {box(pair, index, "value", t("Value"))}
          <IconButton icon="close" label={t("Remove")} onClick={() => replace(index)} />
        </div>
      ))}
      <div>
        <Button small icon="plus" onClick={() => onChange([...pairs, { name: "", value: "" }])}>
          {addLabel}
        </Button>
      </div>
    </fieldset>
  );
}

/** Any number of the options. */
export const ChoicesField = ({
  label,
  options,
  value,
  onChange,
}: Labeled<string[]> & { options: Option<string>[] }) => (
  <fieldset class="field">
    <legend>{label}</legend>
    <div class="choices">
      {options.map(labeled).map(([choice, text]) => (
        <Checkbox
          label={text}
          value={value.includes(choice)}
          onChange={(on) => onChange(on ? [...value, choice] : value.filter((other) => other !== choice))}
        />
      ))}
    </div>
  </fieldset>
);
