/** The state of a dialog: its inputs, their check, and the one attempt to send them (O10.8). */
import { useState } from 'react';
import { sameJson } from '../../../../api/core/documents/json-diff.js';
import type { ViewInput, ViewInputs } from '../../../../api/core/view/model.js';
import { isConsent, listInvalidInputs, toFieldKey, type InvalidInput } from '../../inputs.js';
import type {
  CheckResult,
  OfferedOperation,
  OperationRequest,
  OperationResult,
  Problem,
} from '../../protocol.js';
import { useText } from '../i18n/language.js';
import { useObject } from '../object/context.js';
import { postJson, UNREACHABLE } from '../state/api.js';
import { refreshTopics } from '../state/live.js';
import { useSession } from '../state/session.js';
import { useCheck } from './check.js';
import {
  createNameSuffix,
  keepDraft,
  restoreDraft,
  toDraft,
  toInputs,
  type Draft,
  type DraftValue,
} from './draft.js';

export interface OpenDialog {
  /** The operation and the object's UID when the dialog opened. */
  operation: OfferedOperation;
  uid: string;
  /** The values to begin with. */
  preset?: ViewInputs | undefined;
}

type Attempt =
  | { kind: 'none' | 'sending' }
  /** Nothing was written, so the user may correct the inputs. */
  | { kind: 'rejected'; problem: Problem }
  /** Something may have been written. */
  | { kind: 'final'; problem: Problem };

const FINAL_REASONS = new Set(['OutcomeUnknown', 'AlreadyCreated', 'InternalError']);

export interface OperationForm {
  fields: readonly ViewInput[];
  draft: Draft;
  isRestored: boolean;
  edit: (name: string, value: DraftValue) => void;
  /** The values as they would be sent. */
  inputs: ViewInputs;
  /** By the key of an input or field. */
  errors: ReadonlyMap<string, string>;
  /** A problem that belongs to no field. */
  problem: Problem | undefined;
  check: CheckResult | undefined;
  isChecking: boolean;
  /** The request without the user's consent. Undefined while it is incomplete. */
  trial: OperationRequest | undefined;
  isAccepted: boolean;
  setAccepted: (isAccepted: boolean) => void;
  hasChanged: boolean;
  isSending: boolean;
  canSend: boolean;
  send: () => Promise<OperationResult | undefined>;
  /** Forgets the draft, unless the user will need it again. */
  abandon: () => void;
}

export function useOperationForm({ operation, uid, preset }: OpenDialog): OperationForm {
  const t = useText();
  const { view, address, isLive } = useObject();
  const { id, step, write, version } = operation;
  // The result of its check adds the risks to accept.
  const checked =
    operation.check === undefined
      ? undefined
      : view.operations.find((each) => each.id === id && each.step === step);
  const { inputs: fields } = checked ?? operation;
  const key = JSON.stringify(['draft', useSession().user, uid, id, step ?? preset?.action]);
  const [restored] = useState(() => (preset?.params === undefined ? restoreDraft(key, fields) : undefined));
  const [kept, setKept] = useState(
    () => restored ?? { values: toDraft(fields, preset ?? {}), nameSuffix: createNameSuffix() },
  );
  const [attempt, setAttempt] = useState<Attempt>({ kind: 'none' });
  const [accepted, setAccepted] = useState<string>();
  const [round, setRound] = useState(0);

  const inputs = toInputs(fields, kept.values);
  const invalid = listInvalidInputs(fields, inputs, view.steps);
  const request = {
    object: { ...address, uid },
    operation: { id, step, write, version },
    inputs,
    nameSuffix: kept.nameSuffix,
  };
  const isOffered =
    view.uid === uid &&
    view.operations.some(
      (each) =>
        each.id === id && each.step === step && each.version === version && sameJson(each.write, write),
    ) &&
    !invalid.some(({ name }) => fields.some((input) => input.name === name && input.type === 'step'));
  const consent = new Set(fields.filter(isConsent).map(({ name }) => name));
  const trial =
    isOffered && write.kind === 'object' && invalid.every(({ name }) => consent.has(name))
      ? {
          ...request,
          inputs: Object.fromEntries(Object.entries(inputs).filter(([name]) => !consent.has(name))),
        }
      : undefined;
  const { reply, isPending } = useCheck(trial, round);
  const check = reply?.ok === true ? reply.value : undefined;
  const problem =
    'problem' in attempt ? attempt.problem : reply?.ok === false && !isPending ? reply.problem : undefined;
  const isEditable = attempt.kind !== 'sending' && attempt.kind !== 'final';
  const hasChanged = isEditable && (!isOffered || problem?.reason === 'NoLongerOffered');
  const isAccepted = (check?.warnings.length ?? 0) === 0 || accepted === check?.acceptance;

  async function send(): Promise<OperationResult | undefined> {
    setAttempt({ kind: 'sending' });
    keepDraft(key, kept);
    const answer = await postJson<OperationResult>('/api/operations', {
      ...request,
      acceptedWarning: check?.acceptance,
    });
    if (answer.ok) {
      keepDraft(key, undefined);
      return answer.value;
    }
    const found =
      answer.problem === UNREACHABLE
        ? { reason: 'OutcomeUnknown', message: t.outcomeUnknown }
        : answer.problem;
    if (found.reason === 'NoLongerOffered') refreshTopics();
    if (found.reason === 'WarningNotAccepted') setRound(round + 1);
    const shown = found.reason === 'WarningNotAccepted' ? { ...found, message: t.warningsChanged } : found;
    setAttempt({ kind: FINAL_REASONS.has(found.reason) ? 'final' : 'rejected', problem: shown });
    return undefined;
  }

  return {
    fields,
    draft: kept.values,
    isRestored: restored !== undefined,
    edit(name, value) {
      const changed = { ...kept, values: { ...kept.values, [name]: value } };
      setKept(changed);
      keepDraft(key, changed);
      if (attempt.kind === 'rejected') setAttempt({ kind: 'none' });
    },
    errors: new Map([
      ...Object.entries(problem?.fields ?? {}),
      ...invalid
        .filter((one) => wasEdited(kept.values, one))
        .map((one) => [toFieldKey(one), t.mustBe(one.expected)] as const),
    ]),
    problem: hasChanged || problem?.fields !== undefined ? undefined : problem,
    check,
    isChecking: isPending,
    inputs,
    trial,
    isAccepted,
    setAccepted: (is) => setAccepted(is ? check?.acceptance : undefined),
    hasChanged,
    isSending: attempt.kind === 'sending',
    canSend: isEditable && !hasChanged && isLive && invalid.length === 0 && isAccepted && !isPending,
    send,
    abandon() {
      const isOpen = hasChanged || attempt.kind === 'final';
      if (!isOpen || problem?.reason === 'AlreadyCreated') keepDraft(key, undefined);
    },
  };
}

/** A field that the user has not reached yet is marked as required, not as wrong. */
function wasEdited(draft: Draft, { name, field }: InvalidInput): boolean {
  const value = draft[name];
  if (value === undefined || 'accepted' in value) return false;
  return field === undefined || ('fields' in value && value.fields.some(([own]) => own === field));
}
