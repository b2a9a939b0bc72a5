import { untraced } from '../../../../api/core/trace-context.js';
import type { TraceRequest } from '../../../../api/core/trace-context.js';
import type { EgressPolicy } from '../../../core/egress.js';
import type { OutboundDeps } from '../../../core/http-exchange.js';
import { refuseAction } from '../../attempt/failure.js';
import { declaresOutputs } from '../../attempt/handler.js';
import type { Attempt, AttemptResult, PreflightHandler } from '../../attempt/handler.js';
import { hidesResponse, isSuccessStatus } from '../../secrets/hide-response.js';
import { applyResponseConditions } from './http-conditions.js';
import { pollHttp } from './http-poll.js';
import { preflightRequest } from './http-preflight.js';
import { buildHttpRequest } from './http-request.js';
import { evaluateStatus, reportResponse, toOutputSource } from './http-response.js';
import { sendFollowingRedirects } from './http-send.js';
import { createTokenCache } from './oauth2.js';
import type { TokenCache } from './oauth2.js';

export function createHttpHandler(
  egress: EgressPolicy,
  traceRequest: TraceRequest = untraced,
): PreflightHandler {
  const outgoing = { egress, traceRequest };
  const tokens = createTokenCache(outgoing);
  return {
    run: (attempt) => send(attempt, outgoing, tokens),
    inspect: (attempt, { listsUnknown }) => preflightRequest(attempt, tokens, listsUnknown),
    undo: () =>
      Promise.resolve({
        kind: 'skipped',
        reason: 'NoRollback',
        message: 'an HTTP action without a rollback cannot be undone; add a rollback to the action',
      }),
    settle: () =>
      Promise.resolve({
        kind: 'failed',
        reason: 'Interrupted',
        message: 'it is unknown whether the server processed the request; check the server before retrying',
        effect: 'Unknown',
      }),
  };
}

async function send(attempt: Attempt, outgoing: OutboundDeps, tokens: TokenCache): Promise<AttemptResult> {
  const { http } = attempt.action;
  if (http === undefined) return refuseAction('InvalidAction', 'the action has no "http" block');
  const built = await buildHttpRequest(http, attempt, tokens);
  if ('kind' in built) return built;
  const { request, redact } = built;
  const { until, successCodes = [] } = http;
  const disclosure = {
    redact,
    redactHidden: attempt.redactHidden,
    isSensitive: http.sensitive === true || attempt.action.secretOutputs !== undefined,
    hidesSuccess: hidesResponse(attempt),
    bodyBytes: attempt.bodyBytes,
  };
  if (until !== undefined)
    return pollHttp({ http: { ...http, until }, request, disclosure }, attempt, outgoing);

  const isSuccess = (status: number): boolean =>
    successCodes.length > 0 ? successCodes.includes(status) : isSuccessStatus(status);
  const sent = await sendFollowingRedirects({ request, redact, isSuccess }, attempt, outgoing);
  if (sent.kind !== 'answered') return sent;
  const report = reportResponse(sent.response, disclosure);
  const result = evaluateStatus(sent, report, isSuccess);
  const source = toOutputSource(sent.response, disclosure);
  const verdict = { method: request.method, isSuccess: result.kind === 'succeeded' };
  const rejected = applyResponseConditions({ sent, report, source }, verdict, attempt);
  if (rejected !== undefined) return rejected;
  return result.kind === 'succeeded' && declaresOutputs(attempt) ? { ...result, source } : result;
}
