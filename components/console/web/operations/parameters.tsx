/** A field for each known parameter, and pairs of a name and a value for any other. */
import { useId, type ReactNode } from 'react';
import type { ViewInput } from '../../../../api/core/view/model.js';
import { toFieldKey } from '../../inputs.js';
import { useText } from '../i18n/language.js';
import type { DraftValue, Pair, ParamsDraft } from './draft.js';
import { TextField } from './text-field.js';

interface Props {
  input: Extract<ViewInput, { type: 'params' }>;
  value: DraftValue | undefined;
  errors: ReadonlyMap<string, string>;
  onChange: (value: ParamsDraft) => void;
}

export function Parameters({ input, value, errors, onChange }: Props): ReactNode {
  const t = useText();
  const draft: ParamsDraft =
    value !== undefined && 'pairs' in value
      ? value
      : { fields: [], pairs: input.isRequired ? [['', '']] : [] };
  const typed = new Map(draft.fields);
  return (
    <>
      {input.fields?.map((field) => (
        <TextField
          key={field.name}
          label={field.name}
          type={t.term(field.type)}
          value={typed.get(field.name) ?? field.default ?? ''}
          isRequired={field.isRequired}
          isSecret={field.isSecret}
          choices={
            field.choices ?? (field.type === 'boolean' ? [field.default ?? '', 'true', 'false'] : undefined)
          }
          hint={[
            field.description,
            (field.default ?? field.source) && t.defaultIs(field.default ?? field.source ?? ''),
            field.isSecret && t.secretInSpec,
          ]
            .filter(Boolean)
            .join(' · ')}
          error={errors.get(toFieldKey({ name: input.name, field: field.name }))}
          onChange={(text) => onChange({ ...draft, fields: [...new Map(typed).set(field.name, text)] })}
        />
      ))}
      {input.names !== undefined && (
        <Pairs names={input.names} pairs={draft.pairs} onChange={(pairs) => onChange({ ...draft, pairs })} />
      )}
    </>
  );
}

function Pairs({
  names,
  pairs,
  onChange,
}: {
  names: readonly string[];
  pairs: Pair[];
  onChange: (pairs: Pair[]) => void;
}): ReactNode {
  const t = useText();
  const list = useId();
  return (
    <>
      <datalist id={list}>
        {names.map((name) => (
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
            onChange={({ target }) => onChange(pairs.with(index, [target.value, text]))}
          />
          <input
            aria-label={t.parameterValue}
            placeholder={t.parameterValue}
            value={text}
            onChange={({ target }) => onChange(pairs.with(index, [name, target.value]))}
          />
        </div>
      ))}
      <button type="button" className="link" onClick={() => onChange([...pairs, ['', '']])}>
        {t.addParameter}
      </button>
    </>
  );
}
