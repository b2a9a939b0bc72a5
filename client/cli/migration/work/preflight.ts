import { randomUUID } from 'node:crypto';
import { printable } from '../../../../api/core/text.js';
import { HUB_KINDS, type HubObject } from '../../../../api/migration/hub-kinds.js';
import { readHubLinks } from '../../../../api/migration/hub-link.js';
import { stageTimeouts } from '../../../../api/migration/validate.js';
import { issueMigrationToken, digestMigrationSpec } from '../../../../api/migration/signed-token.js';
import { taskQueues } from '../../../../workflows/core/contract.js';
import {
  MIGRATION_WORKFLOWS,
  migrationWorkflowId,
  type MigrationInput,
  type MigrationUpdate,
} from '../../../../workflows/migration/contract.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { openClusterTemporal } from '../../core/temporal.js';
import { buildMigrationSpec, type MigrationSpecFlags } from '../flags.js';
import { openGlobalHub } from '../global-hub.js';
import { printMigrationOutput } from './inspect.js';

const LAST_ATTEMPT_MS = 30_000;

/** Implements `migration preflight`: runs the Validating stage with a signed token that does not permit any changes. */
export async function runMigrationPreflight(
  context: CommandContext,
  clusters: string[],
  flags: MigrationSpecFlags,
): Promise<number> {
  // Use a short default timeout, because the user is waiting.
  const { spec, accept } = buildMigrationSpec(clusters, { stageTimeout: '1m', ...flags });
  const { from, to } = spec;
  const hub = await openGlobalHub(context);
  const { id: cluster, signer } = await hub.identity();
  const links = readHubLinks(
    await Promise.all([from, to].map((name) => hub.kube.get<HubObject>({ ...HUB_KINDS.cluster, name }))),
  );
  const object = { namespace: hub.namespace, name: 'preflight', uid: randomUUID() };
  const workflowId = migrationWorkflowId(cluster, object, 1);
  const input: MigrationInput = {
    spec,
    voucher: issueMigrationToken(
      signer,
      {
        ...object,
        ...links,
        cluster,
        workflowId,
        epoch: 1,
        operation: 'Preflight',
        from,
        to,
        specDigest: digestMigrationSpec(spec),
        accept,
      },
      hub.kube.now(),
    ),
    times: { ...stageTimeouts(spec), lastAttemptMs: LAST_ATTEMPT_MS },
  };
  const temporal = await openClusterTemporal(context, hub, {
    recordedNamespace: undefined,
    whose: 'the global hub',
  });
  context.terminal.note(`checking the global hub, ${from} and ${to}`);
  const {
    phase,
    stages,
    warnings,
    clusters: results,
  } = await temporal.client.workflow
    .execute<(input: MigrationInput) => Promise<MigrationUpdate>>(MIGRATION_WORKFLOWS.preflight, {
      workflowId,
      taskQueue: taskQueues(cluster).worker,
      args: [input],
      workflowExecutionTimeout: input.times.stageMs + 6 * LAST_ATTEMPT_MS,
    })
    .finally(() => void temporal.close());
  const isReady = phase === 'Completed';
  const otherWarnings = warnings.filter(({ reason }) => reason !== 'ValidatingFailed');
  const lines = [
    `${isReady ? 'ready' : stages.Validating?.reason}: ${stages.Validating?.message}`,
    ...otherWarnings.map(({ message }) => `warning: ${message}`),
  ];
  await printMigrationOutput(context, flags, {
    value: { ready: isReady, ...stages.Validating, warnings: otherWarnings, clusters: results },
    lines: lines.map(printable),
  });
  return isReady ? EXIT.ok : EXIT.invalid;
}
