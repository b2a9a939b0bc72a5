import type { ReactNode } from 'react';
import { useText } from '../i18n/language.js';
import { useObject } from '../object/context.js';
import { describeOutcome } from '../object/records.js';
import { useSession } from '../state/session.js';
import { Notice } from '../ui/states.js';
import { LongText } from '../ui/text.js';

export interface SentRequest {
  label: string;
  /** The length of the audit trail before the request. */
  auditLength: number;
}

/** Admission can accept a request that the run then refuses, so the result comes from the audit trail (O1.5). */
export function RequestResult({ sent, onClose }: { sent: SentRequest; onClose: () => void }): ReactNode {
  const t = useText();
  const { user } = useSession();
  const entry = useObject().view.audit.slice(sent.auditLength).findLast((each) => each.user === user);
  const label = t.term(sent.label);
  return (
    <Notice tone={entry === undefined ? 'idle' : entry.result === 'Applied' ? 'success' : 'failure'}>
      <LongText text={entry === undefined ? t.accepted(label) : `${label}: ${t.term(entry.result)}. ${describeOutcome(entry)}`} />
      <button type="button" className="link" onClick={onClose}>{t.close}</button>
    </Notice>
  );
}
