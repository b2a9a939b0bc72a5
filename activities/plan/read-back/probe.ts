/** Asks whether the target of an action answers again, without repeating the action (S14.7). */
import { resolveActionScope } from '../../../api/plan/actions/action-scope.js';
import type { WritingAction } from '../../../api/plan/read-back/types.js';
import type { ActionBody } from '../../../api/plan/snapshot/run.js';
import { renderUrl } from '../../../api/plan/template/render.js';
import { untraced } from '../../../api/core/trace-context.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import type { EgressPolicy } from '../../core/egress.js';
import { sendHttpRequest } from '../../core/http-exchange.js';
import { cutAtFirstOutput } from '../actions/http/http-preflight.js';
import { findReturnObstacle } from '../actions/placement/return-check.js';
import type { PriorState } from '../objects/prior.js';
import { NotReadable, type ActionCluster } from './targets.js';
import { isGatewayError } from '../../../api/plan/runs/unanswered-steps.js';

/** @throws NotReadable or KubeError, unless the target answers, or the applications of a Failover can return */
export async function probeTarget(
  {
    run,
    source,
    body,
    moves,
  }: { run: RunIdentity; source: WritingAction; body: ActionBody; moves: PriorState | undefined },
  cluster: ActionCluster,
  { egress, signal }: { egress: EgressPolicy; signal: AbortSignal },
): Promise<void> {
  const { http, target, site } = body.action;
  if (moves !== undefined) {
    const obstacle = await cluster.read((kube, bounded) =>
      findReturnObstacle(moves, { kube, signal: bounded }),
    );
    if (obstacle !== undefined) throw new NotReadable(obstacle);
    return;
  }
  const view = { run, direction: 'forward', outputs: {}, phases: {}, overrides: source.overrides } as const;
  const { scope } = resolveActionScope(view, { ...body, passed: undefined });
  const url = http?.url && cutAtFirstOutput(http.url, { scope });
  if (url) return probeHost(new URL(new URL(renderUrl(url, scope)).origin), egress, signal);
  // A site's worker that runs this has answered.
  if (target === undefined && site !== undefined) return;
  if (target === undefined)
    throw new NotReadable('only the action itself can reach it, so catch up on it with "continue --owed"');
  await cluster.read((kube, bounded) => kube.raw({ method: 'GET', path: '/version', signal: bounded }));
}

/** The request has no credentials, so the certificate need not be verified. A TLS alert is an answer too. */
async function probeHost(url: URL, egress: EgressPolicy, signal: AbortSignal): Promise<void> {
  const request = {
    method: 'HEAD',
    url,
    headers: new Map<string, string>(),
    body: undefined,
    insecure: true,
  };
  const answer = await sendHttpRequest(request, { egress, traceRequest: untraced }, signal);
  if (answer.kind === 'aborted') throw new NotReadable('no response');
  if (answer.kind === 'broken' && answer.reason !== 'TLSError') throw new NotReadable(answer.detail);
  if (isGatewayError(answer.status)) throw new NotReadable(`it returned ${answer.status}`);
}
