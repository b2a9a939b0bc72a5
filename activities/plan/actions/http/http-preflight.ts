/** Checks the request of an HTTP action without sending it. */
import { findPlaceholders } from '../../../../api/plan/template/placeholders.js';
import { RenderError, renderString } from '../../../../api/plan/template/render.js';
import type { HTTPAction } from '../../../../api/plan/types.js';
import { egressFinding, problemFinding, untriedFinding } from '../../../core/finding.js';
import type { PreflightFinding } from '../../../core/finding.js';
import type { Attempt } from '../../attempt/handler.js';
import { toPodFinding } from '../../pods/pod-access.js';
import { findServiceEndpoint } from '../../pods/service-endpoint.js';
import { buildHttpRequest } from './http-request.js';
import { checkRequestAllowed } from './http-send.js';
import { renderServiceAddress } from './http-service.js';
import type { TokenCache } from './oauth2.js';

/** @throws RenderError if the request has a bad placeholder, or reads an output and has no other problem */
export async function preflightRequest(
  attempt: Attempt,
  tokens: TokenCache,
  listsUnknown: boolean,
): Promise<PreflightFinding> {
  const { http } = attempt.action;
  if (http === undefined) return untriedFinding('the action has no "http" block');
  const check = async (request: HTTPAction): Promise<PreflightFinding | undefined> => {
    const built = await buildHttpRequest(request, attempt, tokens);
    if ('kind' in built)
      return built.reason === 'EgressRefused' ? egressFinding(built, listsUnknown) : problemFinding(built);
    if (request.service !== undefined) {
      const found = await findServiceEndpoint(renderServiceAddress(request.service, attempt), {
        ...attempt,
        egress: tokens.egress,
      });
      return 'kind' in found ? toPodFinding(found) : undefined;
    }
    const refused = checkRequestAllowed(built, attempt.policy, tokens.egress);
    return refused && egressFinding(refused, listsUnknown);
  };
  try {
    return (
      (await check(http)) ??
      untriedFinding('the request is not sent during preflight; its URL, headers and Secrets are complete')
    );
  } catch (error) {
    // Outputs exist only in a run, but the host and the Secrets rarely depend on them.
    const readsOutput = error instanceof RenderError && error.reason === 'UndefinedOutput';
    if (!readsOutput) throw error;
    const url = http.url && cutAtFirstOutput(http.url, attempt);
    const finding =
      (url || http.service) &&
      (await check({ ...http, url, path: undefined, headers: undefined, body: undefined }));
    if (!finding) throw error;
    return finding;
  }
}

/** Returns undefined if an output is part of the host. */
export function cutAtFirstOutput(url: string, { scope }: Pick<Attempt, 'scope'>): string | undefined {
  const first = findPlaceholders(url).placeholders.find(({ reference }) => reference.kind === 'output');
  if (first === undefined) return url;
  const known = url.slice(0, first.start);
  return /^\w+:\/\/[^/?#]+[/?]/.test(renderString(known, scope)) ? known : undefined;
}
