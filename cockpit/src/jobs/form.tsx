import type { Options } from "../command";
import { Select, TextInput } from "../widgets/inputs";
import type { Field } from "./actions";

export function initialValues(fields: Field[]): Options {
  const initial = (it: Field) => (it.isFlag ? false : (it.present ?? it.choices?.[0] ?? ""));
  return Object.fromEntries(fields.map((it) => [it.option, initial(it)]));
}

/** Returns the options that the user has filled in or changed. */
export function givenOptions(fields: Field[], values: Options): Options {
  const given: Options = {};
  for (const { option, present = "" } of fields) {
    const value = values[option] ?? "";
    const trimmed = typeof value === "string" ? value.trim() : value;
    if (trimmed !== present) given[option] = trimmed;
  }
  return given;
}

interface Props {
  field: Field;
  value: string | boolean | undefined;
  onValue(value: string | boolean): void;
}

export function FormField({ field, value, onValue }: Props) {
  const id = `field-${field.option}`;
  if (field.isFlag) {
    return (
      <label class="flag">
        <input id={id} type="checkbox" checked={value === true} onChange={() => onValue(!value)} />
        {field.label}
      </label>
    );
  }
  const control = { id, value: String(value), onValue };
  return (
    <div class="field">
      <label for={id}>
        {field.label}
        {field.isRequired && <span class="bad"> *</span>}
      </label>
      {field.choices ? (
        <Select {...control} choices={field.choices.map((it) => [it, it])} />
      ) : (
        <TextInput {...control} required={field.isRequired} aria-describedby={`${id}-help`} />
      )}
      <small id={`${id}-help`}>{field.help}</small>
    </div>
  );
}
