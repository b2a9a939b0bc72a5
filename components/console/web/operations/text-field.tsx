import { useId, type ReactNode } from 'react';
import { useText } from '../i18n/language.js';

export const FieldError = ({ text, id }: { text: string | undefined; id?: string }): ReactNode =>
  text !== undefined && (
    <p id={id} className="field-error" role="alert">
      {text}
    </p>
  );

interface Props {
  label: string;
  value: string;
  isRequired: boolean;
  /** Shown beside the label. */
  type?: string | undefined;
  hint?: string | undefined;
  error: string | undefined;
  /** Makes it a list to select from. */
  choices?: readonly string[] | undefined;
  isSecret?: boolean | undefined;
  onChange: (value: string) => void;
}

export function TextField({
  label,
  value,
  isRequired,
  type,
  hint,
  error,
  choices,
  isSecret,
  onChange,
}: Props): ReactNode {
  const t = useText();
  const id = useId();
  const common = {
    id,
    value,
    required: isRequired,
    'aria-invalid': error !== undefined,
    'aria-describedby': `${id}hint ${id}error`,
    onChange: ({ target }: { target: { value: string } }) => onChange(target.value),
  };
  return (
    <div className="field">
      <label htmlFor={id}>
        {label} <small>({[type ?? [], isRequired ? t.required : t.optional].flat().join(', ')})</small>
      </label>
      {choices === undefined ? (
        <input {...common} type={isSecret === true ? 'password' : 'text'} autoComplete="off" />
      ) : (
        <select {...common}>
          {[...new Set([value, ...choices])].map((choice) => (
            <option key={choice} value={choice}>
              {choice === '' ? t.notSet : choice}
            </option>
          ))}
        </select>
      )}
      {hint && <small id={`${id}hint`}>{hint}</small>}
      <FieldError id={`${id}error`} text={error} />
    </div>
  );
}
