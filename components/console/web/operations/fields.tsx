/** The form fields for the inputs of an operation. */
import type { ReactNode } from 'react';
import type { ViewInput } from '../../../../api/core/view/model.js';
import { useText } from '../i18n/language.js';
import type { DraftValue } from './draft.js';
import { Parameters } from './parameters.js';
import { FieldError, TextField } from './text-field.js';

export interface FieldProps<Input = ViewInput> {
  input: Input;
  value: DraftValue | undefined;
  /** By the key of an input or field. */
  errors: ReadonlyMap<string, string>;
  onChange: (value: DraftValue) => void;
}

export function InputField({ input, value, errors, onChange }: FieldProps): ReactNode {
  const t = useText();
  const name = input.type === 'confirmation' ? t.typeToConfirm(input.expected) : t.term(input.name);
  const text = value !== undefined && 'text' in value ? value.text : '';
  const error = errors.get(input.name);
  const group = (children: ReactNode): ReactNode => (
    <fieldset>
      <legend>{name}</legend>
      {children}
      <FieldError text={error} />
    </fieldset>
  );
  switch (input.type) {
    case 'step':
      return undefined;
    case 'text':
    case 'confirmation':
      return (
        <TextField
          label={name}
          value={text}
          isRequired={input.isRequired}
          error={error}
          onChange={(typed) => onChange({ text: typed })}
        />
      );
    case 'choice':
      return group(
        [...(input.isRequired ? [] : [{ value: '', description: '' }]), ...input.choices].map((choice) => (
          <label key={choice.value} className="choice">
            <input
              type="radio"
              name={input.name}
              checked={text === choice.value}
              onChange={() => onChange({ text: choice.value })}
            />
            <span>
              {choice.value === '' ? (
                t.notSet
              ) : (
                <strong>{input.name === 'runMode' ? t.term(choice.value) : choice.value}</strong>
              )}{' '}
              {t.explain(choice.description)}
            </span>
          </label>
        )),
      );
    case 'acknowledgements':
      return group(<Acknowledgements {...{ input, value, errors, onChange }} />);
    case 'params':
      return group(<Parameters {...{ input, value, errors, onChange }} />);
  }
}

function Acknowledgements({
  input,
  value,
  onChange,
}: FieldProps<Extract<ViewInput, { type: 'acknowledgements' }>>): ReactNode {
  const t = useText();
  const accepted = value !== undefined && 'accepted' in value ? value.accepted : [];
  return input.choices.map((choice) => (
    <label key={choice.value} className="choice">
      <input
        type="checkbox"
        checked={accepted.includes(choice.value)}
        onChange={({ target }) =>
          onChange({
            accepted: target.checked
              ? [...accepted, choice.value]
              : accepted.filter((each) => each !== choice.value),
          })
        }
      />
      <span>
        <strong>{choice.value}</strong> {t.explain(choice.description)}
      </span>
    </label>
  ));
}
