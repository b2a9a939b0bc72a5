/** The result of a request, where the user made it. Admission can accept a request that is then refused (O1.5). */
import type { ReactNode } from 'react';
import type { ObjectAddress } from '../../../../api/core/console-path.js';
import type { Tone } from '../../../../api/core/view/model.js';
import { useText } from '../i18n/language.js';
import { useObject } from '../object/context.js';
import { describeOutcome } from '../object/records.js';
import { useLiveTopics } from '../state/live.js';
import { useSession } from '../state/session.js';
import { Notice } from '../ui/states.js';
import { LongText } from '../ui/text.js';

export interface SentRequest {
  label: string;
  /** The length of the audit trail before the request. */
  auditLength: number;
  /** The object that was created for the request, whose status is its result. */
  rescue: ObjectAddress | undefined;
}

interface Outcome {
  tone: Tone;
  phase: string;
  message: string | undefined;
}

function useOutcome({ auditLength, rescue }: SentRequest): Outcome | undefined {
  const { user } = useSession();
  const entry = useObject()
    .view.audit.slice(auditLength)
    .findLast((each) => each.user === user);
  const [live] = useLiveTopics(rescue === undefined ? [] : [{ ...rescue, type: 'object' as const }]);
  if (live?.status === 'ready')
    return { tone: live.state.tone, phase: live.state.phase, message: live.state.message };
  return (
    entry && {
      tone: entry.result === 'Applied' ? 'success' : 'failure',
      phase: entry.result,
      message: describeOutcome(entry),
    }
  );
}

export function RequestResult({ sent, onClose }: { sent: SentRequest; onClose: () => void }): ReactNode {
  const t = useText();
  const outcome = useOutcome(sent);
  const label = t.term(sent.label);
  return (
    <Notice tone={outcome?.tone ?? 'idle'}>
      <LongText
        text={
          outcome === undefined
            ? t.accepted(label)
            : `${label}: ${t.phase(outcome.phase)}${outcome.message ? ` (${outcome.message})` : ''} `
        }
      />
      <button type="button" className="link" onClick={onClose}>
        {t.close}
      </button>
    </Notice>
  );
}
