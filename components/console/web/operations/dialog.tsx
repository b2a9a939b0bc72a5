/** Confirms an operation and collects its inputs (O10.8). */
import { useEffect, useRef, useState, type ReactNode } from 'react';
import type { ViewInput } from '../../../../api/core/view/model.js';
import type { OfferedOperation, OperationResult } from '../../protocol.js';
import { useText } from '../i18n/language.js';
import { useObject } from '../object/context.js';
import { listCauses, placeOperations } from '../object/placement.js';
import { useSession } from '../state/session.js';
import { Facts, Table } from '../ui/layout.js';
import { Notice, ProblemNotice } from '../ui/states.js';
import { LongText } from '../ui/text.js';
import { InputField } from './fields.js';
import { LiveCheck } from './live-check.js';
import { Preview } from './preview.js';
import { useOperationForm, type OpenDialog, type OperationForm } from './use-operation.js';

interface Props extends OpenDialog {
  /** The names of the parameters that the preset lacks. */
  omitted?: readonly string[] | undefined;
  onSent: (result: OperationResult) => void;
  onClose: () => void;
}

export function OperationDialog({ omitted = [], onSent, onClose, ...open }: Props): ReactNode {
  const t = useText();
  const { view, address } = useObject();
  const { cluster } = useSession();
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => dialog.current?.showModal(), []);
  const form = useOperationForm(open);
  const { operation, preset } = open;
  const subject = operation.subject ?? view.steps.find(({ id }) => id === preset?.action)?.name;
  // The plan's default would take the place of such a value, and may mean another target.
  const missing = omitted.filter((name) => !Object.keys(form.inputs.params ?? {}).includes(name));
  const [isWaived, setWaived] = useState(false);
  const action = t.act(t.term(operation.label), subject);
  return (
    <dialog
      ref={dialog}
      aria-labelledby="operation"
      className={(operation.table ?? operation.check) === undefined ? undefined : 'wide'}
      onClose={() => {
        form.abandon();
        onClose();
      }}
      onCancel={(event) => form.isSending && event.preventDefault()}
    >
      <div className="fields">
        <h2 id="operation" tabIndex={-1} autoFocus>
          {action}
        </h2>
        <Question operation={operation} />
        {operation.description !== undefined && <p>{t.explain(operation.description)}</p>}
        <Facts
          facts={[
            [t.cluster, cluster],
            [t.namespace, address.namespace],
            [t.name, address.name],
          ]}
        />
        {operation.check !== undefined && <LiveCheck id={operation.check} />}
        {form.isRestored && <Notice tone="idle">{t.draftRestored}</Notice>}
        {omitted.length > 0 && <Notice tone="warning">{t.notCopied(omitted.join(', '))}</Notice>}
        <Inputs inputs={form.fields} form={form} />
        {missing.length > 0 && (
          <Consent text={t.startWithout(missing.join(', '))} isGiven={isWaived} onChange={setWaived} />
        )}
        <Findings form={form} />
        {operation.hasPreview && <Preview request={form.trial} />}
        <div className="operations">
          {form.isChecking && <small role="status">{t.checking}</small>}
          <button type="button" disabled={form.isSending} onClick={() => dialog.current?.close()}>
            {t.close}
          </button>
          <button
            type="button"
            className={operation.isDangerous ? 'danger' : 'primary'}
            disabled={!form.canSend || (missing.length > 0 && !isWaived)}
            onClick={() => void form.send().then((result) => result && onSent(result))}
          >
            {form.isSending ? t.sending : action}
          </button>
        </div>
      </div>
    </dialog>
  );
}

/** What the operation answers, as it was when the dialog opened. The dialog hides the page that shows it. */
function Question({ operation }: { operation: OfferedOperation }): ReactNode {
  const t = useText();
  const { view } = useObject();
  const { table, step } = operation;
  const [texts] = useState(() => [
    ...view.waits.filter((wait) => placeOperations(view).answersTo(wait).includes(operation)),
    ...(table === undefined ? listCauses(view, step) : []),
  ]);
  return (
    <>
      {texts.length > 0 && (
        <blockquote>
          {texts.map(({ message }, index) => (
            <p key={index} className="capitalized">
              <LongText text={t.explain(message)} />
            </p>
          ))}
        </blockquote>
      )}
      {table !== undefined && (
        <div className="comparison">
          <p>{t.changedSince(table.title)}</p>
          <Table
            label={table.title}
            columns={table.columns.map(t.term)}
            rows={table.rows.map(({ cells }) => cells.map((cell, index) => <code key={index}>{cell}</code>))}
          />
          {table.note !== undefined && <small>{table.note}</small>}
        </div>
      )}
    </>
  );
}

function Inputs({
  inputs,
  form: { draft, errors, edit },
}: {
  inputs: readonly ViewInput[];
  form: OperationForm;
}): ReactNode {
  const t = useText();
  const advanced = inputs.filter(({ isAdvanced }) => isAdvanced === true);
  // A value that is folded away would be sent unseen.
  const [startsOpen] = useState(advanced.some(({ name }) => draft[name] !== undefined));
  const render = (input: ViewInput): ReactNode => (
    <InputField
      key={input.name}
      input={input}
      value={draft[input.name]}
      errors={errors}
      onChange={(value) => edit(input.name, value)}
    />
  );
  return (
    <>
      {inputs.filter((input) => !advanced.includes(input)).map(render)}
      {advanced.length > 0 && (
        <details open={startsOpen || advanced.some(({ name }) => errors.has(name))}>
          <summary>{t.moreOptions}</summary>
          <div className="fields">{advanced.map(render)}</div>
        </details>
      )}
    </>
  );
}

function Findings({
  form: { problem, check, hasChanged, isAccepted, setAccepted },
}: {
  form: OperationForm;
}): ReactNode {
  const t = useText();
  const { outline = [], warnings = [] } = check ?? {};
  // The buttons stay in view in a long form, so what stops them must come into view too.
  const obstacle = useRef<HTMLDivElement>(null);
  useEffect(() => {
    obstacle.current?.scrollIntoView({ block: 'nearest' });
  }, [problem?.message, hasChanged]);
  return (
    <>
      {outline.length > 0 && (
        <Facts isList facts={outline.map(({ label, value }) => [t.term(label), value])} />
      )}
      {warnings.length > 0 && (
        <>
          <Notice tone="warning">
            {warnings.map((warning, index) => (
              <p key={index}>
                <LongText text={warning} />
              </p>
            ))}
          </Notice>
          <Consent text={t.continueAnyway} isGiven={isAccepted} onChange={setAccepted} />
        </>
      )}
      {(problem !== undefined || hasChanged) && (
        <div ref={obstacle}>
          {problem === undefined ? (
            <Notice tone="warning">{t.noLongerOffered}</Notice>
          ) : (
            <ProblemNotice problem={problem} />
          )}
        </div>
      )}
    </>
  );
}

function Consent({
  text,
  isGiven,
  onChange,
}: {
  text: string;
  isGiven: boolean;
  onChange: (isGiven: boolean) => void;
}): ReactNode {
  return (
    <label className="choice">
      <input type="checkbox" checked={isGiven} onChange={({ target }) => onChange(target.checked)} />
      <span>{text}</span>
    </label>
  );
}
