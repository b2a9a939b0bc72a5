/** Confirms an operation, collects its inputs and sends it at most once (O10.8). */
import { useEffect, useRef, useState, type ReactNode } from 'react';
import { sameJson } from '../../../../api/core/documents/json-diff.js';
import { findInvalidInput } from '../../inputs.js';
import type { OfferedOperation, OperationRequest, OperationResult, Problem } from '../../protocol.js';
import { useText } from '../i18n/language.js';
import { useObject } from '../object/context.js';
import { postJson, UNREACHABLE } from '../state/api.js';
import { useSession } from '../state/session.js';
import { Facts } from '../ui/layout.js';
import { Notice, ProblemNotice } from '../ui/states.js';
import { InputField, toInputs, type Draft } from './fields.js';
import { LongText } from '../ui/text.js';

interface Props {
  /** The operation and the object's UID when the dialog opened. */
  operation: OfferedOperation;
  uid: string;
  onSent: (result: OperationResult) => void;
  onClose: () => void;
}

type Attempt =
  | { kind: 'none' | 'sending' }
  /** Nothing was written, so the user may correct the inputs. */
  | { kind: 'rejected'; problem: Problem }
  | { kind: 'warned'; warning: string; isAccepted: boolean }
  /** Something may have been written. */
  | { kind: 'final'; problem: Problem };

const FINAL_REASONS = new Set([
  UNREACHABLE.reason,
  'OutcomeUnknown',
  'AlreadyCreated',
  'NoLongerOffered',
  'InternalError',
]);

/** Like the suffix of a generated name, it has no vowels. */
const createNameSuffix = (): string =>
  [...crypto.getRandomValues(new Uint8Array(5))]
    .map((byte) => 'bcdfghjklmnpqrstvwxz2456789'[byte % 27])
    .join('');

export function OperationDialog({ operation, uid, onSent, onClose }: Props): ReactNode {
  const t = useText();
  const { view, address, isLive } = useObject();
  const { cluster } = useSession();
  const dialog = useRef<HTMLDialogElement>(null);
  const [nameSuffix] = useState(createNameSuffix);
  const [draft, setDraft] = useState<Draft>({});
  const [attempt, setAttempt] = useState<Attempt>({ kind: 'none' });
  useEffect(() => dialog.current?.showModal(), []);

  const { id, step, write, inputs: fields } = operation;
  const inputs = toInputs(draft);
  const isOffered =
    view.uid === uid &&
    view.operations.some((each) => each.id === id && each.step === step && sameJson(each.write, write));
  const isEditable = attempt.kind !== 'sending' && attempt.kind !== 'final';
  const warned = attempt.kind === 'warned' ? attempt : undefined;
  const isComplete = findInvalidInput(fields, inputs) === undefined && warned?.isAccepted !== false;
  const canSend = isEditable && isOffered && isLive && isComplete;

  function edit(changed: Draft): void {
    setDraft(changed);
    if (warned !== undefined) setAttempt({ kind: 'none' });
  }

  async function send(): Promise<void> {
    setAttempt({ kind: 'sending' });
    const request: OperationRequest = {
      object: { ...address, uid },
      operation: { id, step, write },
      inputs,
      nameSuffix,
      acceptedWarning: warned?.warning,
    };
    const reply = await postJson<OperationResult>('/api/operations', request);
    if (reply.ok) return onSent(reply.value);
    if (reply.problem.reason === 'WarningNotAccepted')
      return setAttempt({ kind: 'warned', warning: reply.problem.message, isAccepted: false });
    const problem =
      reply.problem === UNREACHABLE ? { reason: 'OutcomeUnknown', message: t.outcomeUnknown } : reply.problem;
    setAttempt({ kind: FINAL_REASONS.has(problem.reason) ? 'final' : 'rejected', problem });
  }

  return (
    <dialog
      ref={dialog}
      aria-labelledby="operation"
      onClose={onClose}
      onCancel={(event) => attempt.kind === 'sending' && event.preventDefault()}
    >
      <div className="fields">
        <h2 id="operation" tabIndex={-1} autoFocus>
          {t.term(operation.label)}
        </h2>
        {operation.description !== undefined && <p>{operation.description}</p>}
        <Facts
          facts={[
            [t.cluster, cluster],
            [t.namespace, address.namespace],
            [t.name, address.name],
            [t.position, view.steps.find((each) => each.id === step)?.name],
          ]}
        />
        {fields.map((input) => (
          <InputField
            key={input.name}
            input={input}
            value={draft[input.name]}
            onChange={(value) => edit({ ...draft, [input.name]: value })}
          />
        ))}
        {'problem' in attempt && <ProblemNotice problem={attempt.problem} />}
        {warned !== undefined && (
          <Warning {...warned} onChange={(isAccepted) => setAttempt({ ...warned, isAccepted })} />
        )}
        {!isOffered && isEditable && <Notice tone="warning">{t.noLongerOffered}</Notice>}
        <div className="operations">
          <button type="button" disabled={attempt.kind === 'sending'} onClick={() => dialog.current?.close()}>
            {t.close}
          </button>
          <button
            type="button"
            className={operation.isDangerous ? 'danger' : 'primary'}
            disabled={!canSend}
            onClick={() => void send()}
          >
            {attempt.kind === 'sending' ? t.sending : t.term(operation.label)}
          </button>
        </div>
      </div>
    </dialog>
  );
}

interface WarningProps {
  warning: string;
  isAccepted: boolean;
  onChange: (isAccepted: boolean) => void;
}

function Warning({ warning, isAccepted, onChange }: WarningProps): ReactNode {
  const t = useText();
  return (
    <>
      <Notice tone="warning">
        <strong>{t.notSentYet}</strong> <LongText text={warning} />
      </Notice>
      <label className="choice">
        <input type="checkbox" checked={isAccepted} onChange={({ target }) => onChange(target.checked)} />
        <span>{t.continueAnyway}</span>
      </label>
    </>
  );
}
