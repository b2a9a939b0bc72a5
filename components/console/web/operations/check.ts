import { useEffect, useState } from 'react';
import type { CheckResult, OperationRequest } from '../../protocol.js';
import { postJson, type Reply } from '../state/api.js';
import { refreshTopics } from '../state/live.js';

/** Long enough not to ask for every key, and short enough to answer before the hand reaches the button. */
const DELAY_MS = 250;

export interface Check {
  /** The newest reply, which may be for earlier inputs. */
  reply: Reply<CheckResult> | undefined;
  isPending: boolean;
}

/**
 * Has admission check a request by dry run whenever it changes.
 *
 * @param round a change repeats the check
 */
export function useCheck(request: OperationRequest | undefined, round: number): Check {
  const key = request && JSON.stringify([request, round]);
  const [last, setLast] = useState<{ key: string; reply: Reply<CheckResult> }>();
  useEffect(() => {
    if (key === undefined) return undefined;
    let isWanted = true;
    const check = async (): Promise<void> => {
      const [body] = JSON.parse(key) as [OperationRequest];
      const reply = await postJson<CheckResult>('/api/operations/check', body);
      if (!isWanted) return;
      if (!reply.ok && reply.problem.reason === 'NoLongerOffered') refreshTopics();
      setLast({ key, reply });
    };
    const timer = setTimeout(() => void check(), DELAY_MS);
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [key]);
  return key === undefined
    ? { reply: undefined, isPending: false }
    : { reply: last?.reply, isPending: last?.key !== key };
}
