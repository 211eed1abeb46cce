import type { InputHTMLAttributes } from "preact";

interface Value {
  value: string;
  onValue(value: string): void;
}

export function TextInput({ onValue, ...rest }: Value & InputHTMLAttributes) {
  return (
    <span class="pf-v6-c-form-control">
      <input
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
        onInput={(event) => onValue(event.currentTarget.value)}
        {...rest}
      />
    </span>
  );
}

interface SelectProps extends Value {
  id: string;
  "aria-label"?: string;
  /** The value and the text of each choice. */
  choices: [string, string][];
}

export function Select({ onValue, choices, ...rest }: SelectProps) {
  return (
    <span class="pf-v6-c-form-control">
      <select onChange={(event) => onValue(event.currentTarget.value)} {...rest}>
        {choices.map(([value, text]) => (
          <option key={value} value={value}>
            {text}
          </option>
        ))}
      </select>
    </span>
  );
}
