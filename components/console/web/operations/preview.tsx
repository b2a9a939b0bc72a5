/** Runs a preview with the values of a start form, and shows its result in the form (O10.15). */
import { useState, type ReactNode } from 'react';
import { consolePath, type ObjectAddress } from '../../../../api/core/console-path.js';
import type { OperationRequest, OperationResult } from '../../protocol.js';
import { useText } from '../i18n/language.js';
import { postJson, type Reply } from '../state/api.js';
import { useLive } from '../state/live.js';
import { Notice, ProblemNotice, WhenReady } from '../ui/states.js';
import { LongText } from '../ui/text.js';
import { createNameSuffix } from './draft.js';

const MAX_SHOWN_PROBLEMS = 5;

/** @param props.request undefined while the form is incomplete */
export function Preview({ request }: { request: OperationRequest | undefined }): ReactNode {
  const t = useText();
  const key = JSON.stringify(request);
  const [last, setLast] = useState<{ key: string; reply?: Reply<OperationResult> }>();
  // A result for other values would mislead.
  const current = last?.key === key ? last : undefined;
  async function start(): Promise<void> {
    setLast({ key });
    const reply = await postJson<OperationResult>('/api/operations', {
      ...request,
      nameSuffix: createNameSuffix(),
      isPreview: true,
    });
    setLast((newest) => (newest?.key === key ? { key, reply } : newest));
  }
  const { reply } = current ?? {};
  return (
    <>
      <p>
        <button
          type="button"
          disabled={request === undefined || (current !== undefined && reply === undefined)}
          onClick={() => void start()}
        >
          {t.previewValues}
        </button>
      </p>
      {reply?.ok === false && <ProblemNotice problem={reply.problem} />}
      {reply?.ok === true && reply.value.created !== undefined && (
        <PreviewResult address={reply.value.created} />
      )}
    </>
  );
}

function PreviewResult({ address }: { address: ObjectAddress }): ReactNode {
  const t = useText();
  return (
    <WhenReady live={useLive({ ...address, type: 'object' })}>
      {({ phase, tone, message, problems, facts }) => (
        <Notice tone={tone}>
          <p>
            <strong>{t.term('Preview')}:</strong>{' '}
            {facts.find(({ label }) => label === 'Preflight')?.value ?? message ?? t.term(phase)}{' '}
            <a href={consolePath(address)} target="_blank" rel="noreferrer">
              {t.details}
            </a>
          </p>
          {problems.slice(0, MAX_SHOWN_PROBLEMS).map((problem, index) => (
            <p key={index}>
              <LongText text={`${problem.subject}: ${problem.message}`} />
            </p>
          ))}
          {problems.length > MAX_SHOWN_PROBLEMS && <p>{t.more(problems.length - MAX_SHOWN_PROBLEMS)}</p>}
        </Notice>
      )}
    </WhenReady>
  );
}
