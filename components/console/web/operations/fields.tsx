/** The form fields for the inputs of an operation. */
import { useId, type ReactNode } from 'react';
import type { ViewInput, ViewInputs } from '../../../../api/core/view/model.js';
import { useText } from '../i18n/language.js';

type Pair = readonly [name: string, value: string];
type DraftValue = { text: string } | { accepted: string[] } | { pairs: Pair[] };

/** What the user has entered, by input name. */
export type Draft = Readonly<Record<string, DraftValue>>;

/** Leaves out what is empty. A value without a name stays, so that it blocks the request instead of being lost. */
export function toInputs(draft: Draft): ViewInputs {
  const entries = Object.entries(draft).map(
    ([name, value]): readonly [string, NonNullable<ViewInputs[string]>] => {
      if ('text' in value) return [name, value.text.trim()] as const;
      if ('accepted' in value) return [name, value.accepted] as const;
      const pairs = value.pairs
        .map(([key, text]) => [key.trim(), text] as const)
        .filter((pair) => pair.join('') !== '');
      return [name, Object.fromEntries(pairs)] as const;
    },
  );
  return Object.fromEntries(entries.filter(([, value]) => Object.keys(value).length > 0));
}

interface Props<Input = ViewInput> {
  input: Input;
  value: DraftValue | undefined;
  onChange: (value: DraftValue) => void;
}

export function InputField({ input, value, onChange }: Props): ReactNode {
  const t = useText();
  const title = (
    <>
      {input.type === 'confirmation' ? t.typeToConfirm(input.expected) : t.term(input.name)}{' '}
      {!input.isRequired && <small>({t.optional})</small>}
    </>
  );
  const text = value !== undefined && 'text' in value ? value.text : '';
  switch (input.type) {
    case 'text':
    case 'confirmation':
      return (
        <label>
          <span>{title}</span>
          <input
            value={text}
            autoComplete="off"
            required={input.isRequired}
            onChange={({ target }) => onChange({ text: target.value })}
          />
        </label>
      );
    case 'choice':
      return (
        <fieldset>
          <legend>{title}</legend>
          {input.choices.map((choice) => (
            <label key={choice.value} className="choice">
              <input
                type="radio"
                name={input.name}
                checked={text === choice.value}
                onChange={() => onChange({ text: choice.value })}
              />
              <span>
                <strong>{choice.value}</strong> {choice.description}
              </span>
            </label>
          ))}
        </fieldset>
      );
    case 'acknowledgements':
      return (
        <fieldset>
          <legend>{title}</legend>
          <Acknowledgements input={input} value={value} onChange={onChange} />
        </fieldset>
      );
    case 'params':
      return (
        <fieldset>
          <legend>{title}</legend>
          <Parameters input={input} value={value} onChange={onChange} />
        </fieldset>
      );
  }
}

function Acknowledgements({
  input,
  value,
  onChange,
}: Props<Extract<ViewInput, { type: 'acknowledgements' }>>): ReactNode {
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
        <strong>{choice.value}</strong> {choice.description}
      </span>
    </label>
  ));
}

function Parameters({ input, value, onChange }: Props<Extract<ViewInput, { type: 'params' }>>): ReactNode {
  const t = useText();
  const list = useId();
  const pairs: Pair[] =
    value !== undefined && 'pairs' in value ? value.pairs : input.isRequired ? [['', '']] : [];
  const change = (index: number, pair: Pair): void => onChange({ pairs: pairs.with(index, pair) });
  return (
    <>
      <datalist id={list}>
        {input.names.map((name) => (
          <option key={name} value={name} />
        ))}
      </datalist>
      {pairs.map(([name, text], index) => (
        <div key={index} className="pair">
          <input
            aria-label={t.parameterName}
            placeholder={t.parameterName}
            list={list}
            value={name}
            onChange={({ target }) => change(index, [target.value, text])}
          />
          <input
            aria-label={t.parameterValue}
            placeholder={t.parameterValue}
            value={text}
            onChange={({ target }) => change(index, [name, target.value])}
          />
        </div>
      ))}
      <button type="button" className="link" onClick={() => onChange({ pairs: [...pairs, ['', '']] })}>
        {t.addParameter}
      </button>
    </>
  );
}
