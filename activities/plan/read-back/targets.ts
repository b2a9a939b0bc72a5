/** Reads objects as a run's actions would, and gives up on a cluster at its first silence. */
import { formatDuration } from '../../../api/core/duration.js';
import { resolveActionScope } from '../../../api/plan/actions/action-scope.js';
import type { Policy } from '../../../api/plan/policy.js';
import type { WritingAction } from '../../../api/plan/read-back/types.js';
import type { ActionBody } from '../../../api/plan/snapshot/run.js';
import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import type { ReadBackInput } from '../../../workflows/plan/contract/read-back.js';
import { openPlanAccount } from '../attempt/plan-account.js';
import type { PlanAccountDeps } from '../attempt/plan-account.js';
import { withPolicyGuard } from '../attempt/policies.js';
import { openAllowedTarget, type TargetConnector } from '../attempt/target.js';
import type { CredentialBroker } from '../cloud/broker.js';
import { withBoundedSignal } from '../../core/bounded-signal.js';

export interface TargetDeps extends PlanAccountDeps {
  targets: TargetConnector;
  credentials: CredentialBroker;
}

/** Its message is the cause of a result "not checked". */
export class NotReadable extends Error {
  override readonly name = 'NotReadable';
  readonly silentHost: string | undefined;

  /** @param silentHost that of a cluster which has not answered this request */
  constructor(message: string, silentHost?: string) {
    super(message);
    this.silentHost = silentHost;
  }
}

export interface ActionCluster {
  /** Empty for Drover's own cluster. */
  host: string;
  policy: Policy;
  /** @throws NotReadable, KubeError */
  read<T>(request: (kube: KubeClient, signal: AbortSignal) => Promise<T>): Promise<T>;
}

export type OpenCluster = (
  run: RunIdentity,
  source: WritingAction,
  body: ActionBody,
) => Promise<ActionCluster>;

/** @param signal ends all reads */
export function createClusterOpener(
  { silent, limitMs }: Pick<ReadBackInput, 'silent' | 'limitMs'>,
  signal: AbortSignal,
  deps: TargetDeps,
): OpenCluster {
  const requestMs = limitMs / 2;
  const silentHosts = new Set(silent.filter(({ kind }) => kind === 'Cluster').map(({ name }) => name));
  const accounts = new Map<string, ReturnType<typeof openPlanAccount>>();

  const toCluster = (kube: KubeClient, host: string, policy: Policy): ActionCluster => ({
    host,
    policy,
    async read(request) {
      const cluster = host === '' ? 'the API server' : `cluster ${host}`;
      if (silentHosts.has(host)) throw new NotReadable(`${cluster} does not answer`);
      return withBoundedSignal(signal, requestMs, (bounded) =>
        request(kube, bounded).catch((error: unknown) => {
          const isSilent = bounded.aborted || (error instanceof KubeError && error.code === 0);
          if (signal.aborted || !isSilent) throw error;
          silentHosts.add(host);
          throw new NotReadable(`${cluster} did not answer within ${formatDuration(requestMs)}`, host);
        }),
      );
    },
  });

  return async (run, { overrides }, body) => {
    const opening = accounts.get(run.name) ?? openPlanAccount(run, signal, deps);
    accounts.set(run.name, opening);
    const account = await opening;
    if ('reason' in account) throw new NotReadable(account.message);
    const { kube, policy } = account;
    if (body.action.target === undefined) return toCluster(kube, '', policy);
    const view = { run, direction: 'forward', outputs: {}, phases: {}, overrides } as const;
    const { scope } = resolveActionScope(view, { ...body, passed: undefined });
    const access = {
      kube,
      namespace: run.plan.namespace,
      signal,
      scope,
      policy,
      cloud: deps.credentials(run),
    };
    const target = await openAllowedTarget(body.action.target, access, deps.targets);
    if ('reason' in target) throw new NotReadable(target.message);
    return toCluster(withPolicyGuard(target.kube, policy), target.peer.name, policy);
  };
}
