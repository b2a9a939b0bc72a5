import { builders, defineResource, goTo, Secret } from 'drover/operator';
import type { ReadContext } from 'drover/operator';
import { ignoreFailures, isDefiniteFailure } from '../failures.js';
import { FINALIZERS, MAX_RETRY } from '../relations.js';
import { OBTenant, OBTenantOperation } from '../kinds/tenant.js';
import { checkOperation, findTarget, operationTenants } from './checks.js';
import { describeStatementsInDoubt, onSwitchoverCut, setLogSource, switchRoles } from './switchover.js';
import { activateStandby, logEndOf, reportFailover } from './failover.js';
import { changePassword, createUsers } from './tasks.js';

const { flow } = builders(OBTenantOperation);
const onFailure = { strategy: 'retry from current' } as const;
const ofType = (type: string) =>
  ({
    on: 'RUNNING',
    to: 'SUCCESSFUL',
    when: ({ spec }: ReadContext<typeof OBTenantOperation>) => spec.type === type,
  }) as const;

async function snapshot(c: ReadContext, name: string): Promise<Record<string, unknown> | undefined> {
  const tenant = await c.get(OBTenant, name);
  return (
    tenant && {
      metadata: { name, namespace: tenant.metadata.namespace },
      spec: tenant.spec,
      status: tenant.status && {
        ...tenant.status,
        operationContext: undefined,
        conditions: undefined,
        edits: undefined,
      },
    }
  );
}

export const operation = defineResource(OBTenantOperation, {
  initial: 'STARTING',
  idle: ['STARTING'],
  run: {
    succeeded: 'SUCCESSFUL',
    failed: 'FAILED',
    finalizer: FINALIZERS.operation,
    takes: (spec) =>
      operationTenants(spec).map((name) => ({
        type: OBTenant,
        name,
        force: spec.type === 'FAILOVER',
        supersedes: (holder) =>
          spec.type === 'FAILOVER' &&
          spec.force === true &&
          holder.type === 'SWITCHOVER' &&
          holder.switchover?.standbyTenant === name,
      })),
    onSuperseded: describeStatementsInDoubt,
  },
  reads: [Secret],
  writes: [OBTenant],
  watch: [
    { type: OBTenant, concerns: ({ metadata }, { spec }) => operationTenants(spec).includes(metadata.name) },
  ],
  maxRetry: MAX_RETRY,
  async observe(c) {
    if (c.status !== 'STARTING') return { facts: undefined };
    const [primaryTenant, secondaryTenant] = await Promise.all(
      operationTenants(c.spec).map((name) => snapshot(c, name)),
    );
    const refusal = await checkOperation(c).then(
      () => undefined,
      (error: unknown) => {
        if (isDefiniteFailure(error)) return { reason: error.reason, message: error.message };
        throw error;
      },
    );
    const standby =
      refusal === undefined && c.spec.type === 'FAILOVER'
        ? await ignoreFailures(['PeerUnreachable'], findTarget(c))
        : undefined;
    return {
      facts: refusal,
      status: { primaryTenant, secondaryTenant, logEndsAt: standby && logEndOf(standby.row) },
    };
  },
  select: ({ facts: refusal }) => (refusal === undefined ? 'RUNNING' : goTo('FAILED', refusal)),
  flows: [
    flow('switchover tenants', {
      ...ofType('SWITCHOVER'),
      tasks: [switchRoles, setLogSource],
      onFailure,
      onCut: onSwitchoverCut,
    }),
    flow('revert switchover tenants', {
      ...ofType('SWITCHOVER'),
      on: 'REVERTING',
      to: 'FAILED',
      tasks: [switchRoles],
      onFailure,
      onCut: () => 'finish',
    }),
    flow('activate standby tenant', {
      ...ofType('FAILOVER'),
      tasks: [activateStandby, createUsers, reportFailover],
      onFailure,
    }),
    flow('change tenant root password', {
      ...ofType('CHANGE_PASSWORD'),
      tasks: [changePassword],
      onFailure: { failureStatus: 'FAILED' },
    }),
  ],
});
